// The client identities that a member's machine has besides the member's certificate. Each file holds a certificate
// and its key, so that a renewal replaces both atomically.

import { dirname, join } from "node:path";

/** `admin` is for root's etcdctl, `backup` for the backup services. Both are the user root, which always exists. */
export type IdentityKind = "admin" | "backup";

/** The file is next to the member's CA bundle. It is named after the member, since members may share a machine. */
export function identityFile(
  kind: IdentityKind,
  { name, trustedCaFile }: { readonly name: string; readonly trustedCaFile: string },
): string {
  return join(dirname(trustedCaFile), `${name}-${kind}.pem`);
}

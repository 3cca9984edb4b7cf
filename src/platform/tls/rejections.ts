// Checks a port's own certificates as the other side of a connection will. Their dates are reported elsewhere.
import type { CertificateFault } from "../base/index.ts";
import type { Identity, TlsFile } from "../pem/index.ts";
import { CertificateError, findParseError, type Usage, verifyPeer } from "../x509/index.ts";
import { lacksUsage, matchesHost } from "./certificate-names.ts";
import type { Credentials, TlsFiles } from "./credentials.ts";

export interface Rejection {
  readonly setting: string;
  readonly reason: CertificateFault;
}

export interface Expectations {
  /** The hosts at which others reach the port. */
  readonly hosts: readonly string[];
  /** Whether the other side trusts the CAs of this port, as members do. Clients may have others. */
  readonly sharesCas: boolean;
  /** Whether this side also connects to the other one, which then requires a certificate. */
  readonly isClientToo: boolean;
}

/** At most one for each file. */
export function listRejections(
  { files, credentials }: { readonly files: TlsFiles; readonly credentials: Credentials },
  { hosts, sharesCas, isClientToo, nowMs }: Expectations & { readonly nowMs: number },
): Rejection[] {
  const findFault = ({ leaf, chain }: Identity, usage: Usage): CertificateFault | undefined => {
    if (chain.some((certificate) => findParseError(certificate) !== undefined)) return "malformed";
    if (lacksUsage(leaf, usage)) return usage;
    if (usage === "serverAuth" && !hosts.every((host) => matchesHost(leaf, host))) return "host";
    if (!sharesCas || credentials.caBundle === undefined) return undefined;
    try {
      verifyPeer(chain, { trust: credentials.trust, usage, nowMs });
      return undefined;
    } catch (error) {
      if (!(error instanceof CertificateError)) throw error;
      return error.problem === "validity" ? undefined : "chain";
    }
  };
  const check = (file: TlsFile | undefined, identity: Identity | undefined, usage: Usage): Rejection[] => {
    const reason = file && identity && findFault(identity, usage);
    return reason === undefined ? [] : [{ setting: file!.setting, reason }];
  };
  const asServer = check(files.cert, credentials.identity, "serverAuth");
  if (!isClientToo || (asServer.length > 0 && files.clientCert === undefined)) return asServer;
  return [...asServer, ...check(files.clientCert ?? files.cert, credentials.clientIdentity, "clientAuth")];
}

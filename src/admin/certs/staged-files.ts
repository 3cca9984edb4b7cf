// The directories in which files wait until they are copied to another machine or to a client.
//
//   <ca-dir>/members/m2/pki/   to be copied next to the settings file of m2
//   <ca-dir>/proxies/p1/pki/   the same for a proxy
//   <ca-dir>/clients/alice/    to be copied to alice

import { readFile } from "node:fs/promises";
import { join } from "node:path";
import type { HolderKind } from "./ca-state.ts";
import { filesIn, type HolderFiles, proxyFilesIn } from "./holder-files.ts";

export interface Named {
  readonly name: string;
  readonly kind: HolderKind;
}

interface StagedFiles {
  /** The directory to copy. */
  readonly directory: string;
  /** The directory with the keys. */
  readonly keyDirectory: string;
  readonly files: HolderFiles;
}

const directories = { member: "members", proxy: "proxies", client: "clients" } as const;

export function locateStagedFiles(caDirectory: string, { name, kind }: Named): StagedFiles {
  const directory = join(caDirectory, directories[kind], name);
  if (kind === "client")
    return { directory, keyDirectory: directory, files: { ...filesIn(directory, name), revoked: [] } };
  const keyDirectory = join(directory, "pki");
  return { directory, keyDirectory, files: (kind === "proxy" ? proxyFilesIn : filesIn)(keyDirectory, name) };
}

/** `init --cluster` also writes settings there, and a member on this machine may run from them. */
export async function areUsedInPlace({ directory, keyDirectory }: StagedFiles): Promise<boolean> {
  const settings = await readFile(join(directory, "etcd.conf"), "utf8").catch(() => "");
  return settings.includes(keyDirectory);
}

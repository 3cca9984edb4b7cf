// Opens the place where backups and recorded changes are copied to.
import { readFile } from "node:fs/promises";
import type { Environment } from "../../platform/dial/index.ts";
import { type Account, actAs } from "../../platform/host/index.ts";
import { readCertificates } from "../../platform/pem/index.ts";
import { TrustStore } from "../../platform/x509/index.ts";
import { CommandStore, type CopyStore } from "./copy-store.ts";
import { S3Store } from "./s3.ts";
import { readS3Credentials } from "./s3-credentials.ts";

/** Settings of `ETCD_BACKUP_COPY_*`. */
export interface CopySettings {
  /** An absolute path of a command, or `https://HOST/BUCKET/PREFIX`. */
  readonly to: string;
  readonly region: string;
  readonly isVirtualHost: boolean;
  /** The CAs that verify the bucket's server. If this is empty, the public CAs are used. */
  readonly caFile: string;
  /** Empty if none is configured. See s3-credentials.ts. */
  readonly credentialsFile: string;
  /** The profile to read from that file, instead of the default one. */
  readonly profile?: string | undefined;
  /** The environment variables that select an HTTP proxy. By default, no proxy is used. */
  readonly env?: Environment;
  /** The age public keys that the copies are encrypted to. By default, copies are not encrypted. */
  readonly recipients?: readonly string[];
}

/**
 * @param owner - the account that root reads and writes the local files as
 * @throws {Error} if a file cannot be read
 */
export async function openCopyStore(settings: CopySettings, owner?: Account): Promise<CopyStore> {
  if (settings.to.startsWith("/")) return new CommandStore(settings.to, owner);
  const { caFile, credentialsFile, env = {}, isVirtualHost, profile, region, to } = settings;
  if (credentialsFile === "") {
    throw new Error("ETCD_BACKUP_COPY_CREDENTIALS must be set to the credentials file for the bucket");
  }
  const file = { path: caFile, setting: "--copy-cacert" };
  const trust = caFile === "" ? undefined : TrustStore.of(readCertificates(file, await readFile(caFile)), caFile);
  const credentials = await readS3Credentials(credentialsFile, profile);
  const store = new S3Store({ url: new URL(to), region, isVirtualHost, trust, credentials }, { env });
  return {
    place: store.place,
    isConcurrent: true,
    isSorted: store.isSorted,
    scan: (range, visit) => store.scan(range, visit),
    put: (file, name) => actAs(owner, () => store.put(file, name)),
    get: (name, file) => actAs(owner, () => store.get(name, file)),
  };
}

import { readFile } from "node:fs/promises";
import type { Logger } from "../../platform/base/index.ts";
import { readCertificates, type TlsFile } from "../../platform/pem/index.ts";
import { TrustStore } from "../../platform/x509/index.ts";
import { type ClientRecord, findClientRecords, formatRecordUrl } from "./client-records.ts";
import { secureRecords } from "./secure-records.ts";

/** The settings of a program that finds its servers in the DNS. */
export interface Discovery {
  readonly domain: string;
  /** Suffix of the service; may be empty. */
  readonly serviceName: string;
  /** Accepts servers without TLS, and does not check the others. */
  readonly isInsecure: boolean;
  /** The file with the trusted CAs. If the path is empty, certificates are not verified. */
  readonly caFile: string;
  /** The name of the setting for `caFile`, which error messages mention. */
  readonly caSetting: string;
}

/** @throws {Error} if the records cannot be looked up, or the file cannot be used */
export async function discoverServers(
  { domain, serviceName, isInsecure, caFile, caSetting }: Discovery,
  logger: Logger,
): Promise<readonly ClientRecord[]> {
  const records = await findClientRecords(domain, serviceName);
  const endpoints = records.map(formatRecordUrl);
  logger.info("discovered cluster from SRV", { "srv-server": domain, endpoints });
  if (isInsecure) return records;
  const trust = caFile === "" ? undefined : await readTrustStore({ path: caFile, setting: caSetting });
  const { usable, errors } = await secureRecords(records, { domain, trust });
  if (errors.length > 0) {
    logger.warn("ignored discovered endpoints", { "srv-server": domain, errors });
  }
  return usable;
}

async function readTrustStore(file: TlsFile): Promise<TrustStore> {
  const bytes = await readFile(file.path).catch((cause: Error) => {
    throw new Error(`Cannot read ${file.path} (${file.setting}): ${cause.message}`, { cause });
  });
  return TrustStore.of(readCertificates(file, bytes), `${file.path} (${file.setting})`);
}

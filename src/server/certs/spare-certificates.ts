// A certificate that is issued while the clocks are ahead is not valid once they are right, and a proxy needs a valid
// one to get another. So it keeps its earlier certificates with their keys, newest first, in a file beside its own.
import { readFile } from "node:fs/promises";
import { FileWriter } from "../../admin/certs/file-writer.ts";
import { findIssuer, type HolderFiles, loadCertificates, parseCertificates } from "../../admin/certs/holder-files.ts";
import { isMissingFile } from "../../platform/base/index.ts";
import { isValidAt } from "./lifetime.ts";
import { spareCertificatesMax } from "./limits.ts";

const suffix = ".previous";

/** Replaces the file of a certificate and its key. The old pair becomes a spare first, so a crash loses neither. */
export async function replacePair(path: string, pem: string): Promise<void> {
  const writer = await FileWriter.inServer();
  const spares = new Set([await readFile(path, "utf8"), ...(await readSpares(path))]);
  await writer.write(path + suffix, [...spares].slice(0, spareCertificatesMax).join(""), 0o600);
  await writer.write(path, pem, 0o600);
}

/**
 * Switches to a valid spare if the certificate is not valid at this time. If it is the time that is wrong, a later call
 * switches back.
 * @returns whether it has changed the file
 */
export async function restoreValidPair({ pairs, caBundle }: HolderFiles, nowMs: number): Promise<boolean> {
  const path = pairs[0]!.cert;
  const [current] = await loadCertificates(path);
  if (current === undefined || isValidAt(current, nowMs)) return false;
  const trusted = await loadCertificates(caBundle[0]!);
  const spare = (await readSpares(path)).find((pem) => {
    const [found] = parseCertificates(pem);
    // A new join file gives the machine another ID, which is part of the subject.
    return found?.subject === current.subject && isValidAt(found, nowMs) && findIssuer(trusted, found) !== undefined;
  });
  if (spare !== undefined) await replacePair(path, spare);
  return spare !== undefined;
}

async function readSpares(path: string): Promise<string[]> {
  const text = await readFile(path + suffix, "utf8").catch((error: unknown) =>
    isMissingFile(error) ? "" : Promise.reject(error),
  );
  return text.split(/(?=-----BEGIN CERTIFICATE-----)/).filter(Boolean);
}

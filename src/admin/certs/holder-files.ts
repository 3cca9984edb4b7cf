// The files of a member, proxy or client. Files of another CA are never replaced.

import type { X509Certificate } from "node:crypto";
import { join } from "node:path";
import { pathExists, readTrusted } from "../../platform/host/index.ts";
import { isRevocationListOf, readCertificates } from "../../platform/tls/index.ts";
import { AdminError, ioFailure } from "../error.ts";
import type { Ca } from "./ca.ts";
import type { KeyPair } from "./ca-state.ts";
import type { FileWriter } from "./file-writer.ts";
import { type IdentityKind, identityFile } from "./identity-files.ts";

/** The paths of a certificate and its key, which may be the same file. */
export interface PairFiles {
  readonly cert: string;
  readonly key: string;
}

/** The paths of a holder's files. A path is listed once, even if several settings name it. */
export interface HolderFiles {
  readonly pairs: readonly PairFiles[];
  readonly caBundle: readonly string[];
  readonly revoked: readonly string[];
}

/** Certificate and key are named after the member, since several members may share a machine. */
export function filesIn(directory: string, name: string): HolderFiles {
  return {
    pairs: [{ cert: join(directory, `${name}.crt`), key: join(directory, `${name}.key`) }],
    caBundle: [join(directory, "ca.crt")],
    revoked: [join(directory, "revoked.crl")],
  };
}

/** A proxy keeps its certificate and key in one file, as it could not recover from a crash between two writes. */
export function proxyFilesIn(directory: string, name: string): HolderFiles {
  const path = join(directory, `${name}-proxy.pem`);
  return { ...filesIn(directory, name), pairs: [{ cert: path, key: path }] };
}

/** The identities that accompany a member's files. */
export function listIdentities(name: string, { caBundle }: HolderFiles): { kind: IdentityKind; files: PairFiles }[] {
  return (["admin", "backup"] as const).map((kind) => {
    const path = identityFile(kind, { name, trustedCaFile: caBundle[0]! });
    return { kind, files: { cert: path, key: path } };
  });
}

/** @throws {AdminError} if a file exists and is not from one of these CAs */
export async function checkFiles(
  { pairs, caBundle, revoked }: HolderFiles,
  known: readonly X509Certificate[],
): Promise<void> {
  for (const path of caBundle) await checkReplaceable(path, (bytes) => areAmong(known, parseCertificates(bytes)));
  for (const path of revoked) await checkReplaceable(path, (bytes) => isRevocationListOf(known, bytes));
  for (const { cert, key } of pairs) {
    await checkReplaceable(cert, (bytes) => findIssuer(known, parseCertificates(bytes)[0]) !== undefined);
    if (!(await pathExists(cert))) await checkReplaceable(key, () => false);
  }
}

/** Writes the CA bundle and the CRL. @returns the paths of changed files @throws {AdminError} */
export async function writeTrust(
  writer: FileWriter,
  { caBundle, revoked }: HolderFiles,
  { trusted, revocationList }: Pick<Ca, "trusted" | "revocationList">,
): Promise<string[]> {
  const written: string[] = [];
  for (const path of caBundle) if (await writer.write(path, trusted, 0o644)) written.push(path);
  for (const path of revoked) if (await writer.write(path, revocationList, 0o644)) written.push(path);
  return written;
}

/** @returns the paths of the files @throws {AdminError} */
export async function writePairs(writer: FileWriter, pairs: readonly PairFiles[], made: KeyPair): Promise<string[]> {
  for (const { cert, key } of pairs) {
    // The certificate is written before the key: after a crash in between, it proves that the key may be replaced.
    if (cert !== key) await writer.write(cert, made.certificate, 0o644);
    await writer.write(key, cert === key ? made.certificate + made.key : made.key, 0o600);
  }
  return listPaths(pairs);
}

export function listPaths(pairs: readonly PairFiles[]): string[] {
  return [...new Set(pairs.flatMap(({ cert, key }) => [cert, key]))];
}

async function checkReplaceable(path: string, isOwn: (bytes: Buffer) => boolean): Promise<void> {
  if (!(await pathExists(path))) return;
  const bytes = await readTrusted(path).catch((cause: Error) => {
    throw ioFailure(`cannot read ${path}: ${cause.message}`, { cause });
  });
  if (isOwn(bytes)) return;
  const advice = "move it away, or configure another path";
  throw new AdminError(`${path} was not issued by this CA and will not be replaced: ${advice}`);
}

/** Returns an empty list if the text contains no certificate or a damaged one. */
export function parseCertificates(text: Buffer | string): readonly X509Certificate[] {
  try {
    return readCertificates({ setting: "", path: "" }, Buffer.from(text));
  } catch {
    return [];
  }
}

/** Empty if the file cannot be read. */
export async function loadCertificates(path: string): Promise<readonly X509Certificate[]> {
  return parseCertificates(await readTrusted(path).catch(() => ""));
}

export function areAmong(known: readonly X509Certificate[], found: readonly X509Certificate[]): boolean {
  const isKnown = (one: X509Certificate) => known.some(({ raw }) => raw.equals(one.raw));
  return found.length > 0 && found.every(isKnown);
}

export function findIssuer(
  known: readonly X509Certificate[],
  certificate: X509Certificate | undefined,
): X509Certificate | undefined {
  return known.find(({ publicKey }) => certificate?.verify(publicKey));
}

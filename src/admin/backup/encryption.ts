// Encrypts and decrypts copies in the format of age (age-encryption.org/v1), as streams. The library is loaded only if
// it is needed, and before root acts as another account.
import { createReadStream, createWriteStream } from "node:fs";
import { readFile, rm } from "node:fs/promises";
import { pipeline } from "node:stream/promises";
import { decodeFileText } from "../../platform/config/index.ts";

/** Appended to the name of an encrypted copy. */
export const encryptedSuffix = ".age";

export function withoutEncryptedSuffix(name: string): string {
  return name.endsWith(encryptedSuffix) ? name.slice(0, -encryptedSuffix.length) : name;
}

/** Offsets of the first and the last byte. */
interface ByteRange {
  readonly start: number;
  readonly end: number;
}

interface Paths {
  readonly from: string;
  /** The output file. An existing file is replaced, and the content is synced to disk. */
  readonly to: string;
}

export interface Encryption {
  /** Returns the size that a file of `sizeBytes` has after encryption. */
  encryptedSize(sizeBytes: number): number;
  encryptFile(paths: Paths, range?: ByteRange): Promise<void>;
  encryptText(text: string, to: string): Promise<void>;
}

export interface Decryption {
  /**
   * @param name - the name of the copy, for error messages
   * @throws {Error} if no key matches, or the file is damaged or truncated
   */
  decryptFile(name: string, paths: Paths): Promise<void>;
  /** Like `decryptFile`, but decrypts in memory. */
  decryptText(name: string, bytes: Uint8Array): Promise<string>;
}

/** @throws {Error} for an invalid recipient */
export async function openEncryption(recipients: readonly string[]): Promise<Encryption> {
  const encrypter = new (await import("age-encryption")).Encrypter();
  for (const [n, recipient] of recipients.entries()) {
    try {
      encrypter.addRecipient(recipient);
    } catch {
      throw new Error(`recipient ${n + 1} of ETCD_BACKUP_ENCRYPT_TO is not a valid public key of age; copy it again`);
    }
  }
  const sample = await encrypter.encrypt(new Blob([]).stream());
  return {
    encryptedSize: (sizeBytes) => sample.size(sizeBytes),
    encryptFile: async ({ from, to }, range) => writeStream(await encrypter.encrypt(readStream(from, range)), to),
    encryptText: async (text, to) => writeStream(await encrypter.encrypt(new Blob([text]).stream()), to),
  };
}

/**
 * @param identityFile - a private key file as written by age-keygen. Errors never quote its content.
 * @throws {Error}
 */
export async function openDecryption(identityFile: string): Promise<Decryption> {
  const decrypter = new (await import("age-encryption")).Decrypter();
  const keys = await readIdentities(identityFile);
  const invalid = new Error(`${identityFile} is not an identity file of age; expected lines of AGE-SECRET-KEY-...`);
  if (keys.length === 0) throw invalid;
  try {
    for (const key of keys) decrypter.addIdentity(key);
  } catch {
    throw invalid;
  }
  const fail = (name: string, cause: Error): never => {
    throw new Error(`cannot decrypt ${name} with ${identityFile}: ${cause.message}`, { cause });
  };
  return {
    decryptFile: (name, { from, to }) =>
      decrypter
        .decrypt(readStream(from))
        .then((stream) => writeStream(stream, to))
        .catch((error: Error) => fail(name, error)),
    decryptText: (name, bytes) => decrypter.decrypt(bytes, "text").catch((error: Error) => fail(name, error)),
  };
}

/** The public keys of an identity file that `openDecryption` has accepted. */
export async function listRecipients(identityFile: string): Promise<string[]> {
  const { identityToRecipient } = await import("age-encryption");
  return Promise.all((await readIdentities(identityFile)).map((key) => identityToRecipient(key)));
}

async function readIdentities(identityFile: string): Promise<string[]> {
  const lines = decodeFileText(await readFile(identityFile)).split("\n");
  return lines.map((line) => line.trim()).filter((line) => line !== "" && !line.startsWith("#"));
}

/** Reads a chunk when one is requested, so that memory does not grow with the file. */
function readStream(path: string, range?: ByteRange): ReadableStream<Uint8Array> {
  async function* chunks(): AsyncGenerator<Uint8Array> {
    yield* createReadStream(path, range);
  }
  return ReadableStream.from(chunks());
}

async function writeStream(stream: ReadableStream<Uint8Array>, path: string): Promise<void> {
  await rm(path, { force: true });
  await pipeline(stream, createWriteStream(path, { flags: "wx", mode: 0o600, flush: true }));
}

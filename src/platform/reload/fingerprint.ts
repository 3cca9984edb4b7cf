// A fingerprint is a string that changes when the file at a path is modified or replaced, following symbolic links. It
// includes ctime, so that a file that could not be read is read again after `chmod` or `chown`.
import { type BigIntStats, statSync } from "node:fs";
import { stat } from "node:fs/promises";

const missing = "missing";

const format = ({ dev, ino, size, mtimeNs, ctimeNs }: BigIntStats): string =>
  [dev, ino, size, mtimeNs, ctimeNs].join(":");

export function readFingerprint(path: string): Promise<string> {
  return stat(path, { bigint: true }).then(format, () => missing);
}

export function readFingerprintSync(path: string): string {
  try {
    return format(statSync(path, { bigint: true }));
  } catch {
    return missing;
  }
}

import { stat } from "node:fs/promises";

/** Changes with the file behind the path, also through links. Rejects if there is none. */
export async function fingerprintOf(path: string): Promise<string> {
  const { dev, ino, size, mtimeNs, ctimeNs } = await stat(path, { bigint: true });
  return [dev, ino, size, mtimeNs, ctimeNs].join(":");
}

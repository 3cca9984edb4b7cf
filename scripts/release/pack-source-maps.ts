import { readdirSync, readFileSync } from "node:fs";
import { basename, join } from "node:path";
import { gzipSync } from "node:zlib";
import { createTar } from "../package/tar.ts";

/** A tar.gz of the directory. @param epoch the time of its files, in seconds since 1970 */
export async function packSourceMaps(directory: string, epoch: number): Promise<Buffer> {
  const entries = readdirSync(directory).map((name) => {
    const content = readFileSync(join(directory, name));
    return { kind: "file", path: `${basename(directory)}/${name}`, mode: 0o644, content } as const;
  });
  return gzipSync(await createTar(entries, epoch));
}

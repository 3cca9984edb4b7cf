import { execFileSync } from "node:child_process";
import { mkdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import type { Image } from "./container.ts";

interface Described {
  readonly digest: string;
}

/** Unpacks an image as a runtime does: one layer over the other. Needs root, to give files their owners. */
export function unpackImage(archive: string, directory: string): Image {
  const layout = join(directory, "layout");
  const root = join(directory, "root");
  for (const path of [layout, root]) mkdirSync(path, { recursive: true });
  execFileSync("tar", ["-xf", archive, "-C", layout]);
  const pathOf = ({ digest }: Described): string => join(layout, "blobs", digest.replace(":", "/"));
  const read = (path: string) => JSON.parse(readFileSync(path, "utf8"));
  const manifest = read(pathOf(read(join(layout, "index.json")).manifests[0]));
  for (const layer of manifest.layers as Described[]) {
    execFileSync("tar", ["-xf", pathOf(layer), "-C", root, "--numeric-owner", "-p"]);
  }
  return { root, config: read(pathOf(manifest.config)).config };
}

// Source maps are published beside the packages, not inside them: a program never loads them.
import { existsSync, readFileSync } from "node:fs";
import { mkdir, readdir, readFile, rm, writeFile } from "node:fs/promises";
import { SourceMap } from "node:module";
import { basename, join, relative, resolve } from "node:path";

/** Moves the maps out of a build. Their paths become relative to `root`, so they do not depend on where it was made. */
export async function moveSourceMaps({ root, from, to }: Record<"root" | "from" | "to", string>): Promise<void> {
  await mkdir(to, { recursive: true });
  for (const name of (await readdir(from)).filter((name) => name.endsWith(".map"))) {
    const map = JSON.parse(await readFile(join(from, name), "utf8")) as { sources: string[] };
    // A module that a plugin generates has a namespace instead of a path.
    const sources = map.sources.map((path) => (/^[\w-]+:/.test(path) ? path : relative(root, resolve(from, path))));
    await writeFile(join(to, name), JSON.stringify({ ...map, sources }));
    await rm(join(from, name));
  }
}

/** Replaces positions such as `/usr/lib/etcd/etcd.code:812:40` in any text, if `directory` has a map for that file. */
export function mapStackTrace(text: string, directory: string): string {
  const maps = new Map<string, SourceMap>();
  return text.replace(/(?<![\w./-])([\w./-]+):(\d+):(\d+)/g, (position, file: string, line: string, column: string) => {
    const path = join(directory, `${basename(file)}.map`);
    if (!existsSync(path)) return position;
    if (!maps.has(path)) maps.set(path, new SourceMap(JSON.parse(readFileSync(path, "utf8"))));
    const origin = maps.get(path)!.findOrigin(Number(line), Number(column));
    return "fileName" in origin ? `${origin.fileName}:${origin.lineNumber}:${origin.columnNumber}` : position;
  });
}

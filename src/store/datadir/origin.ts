// `member/ORIGIN` identifies what a data directory was imported or exported from, so that a repeated command recognises
// its own result. Every change of a member goes through its WAL, so a hash of the WAL identifies its state.
import { createHash } from "node:crypto";
import { createReadStream } from "node:fs";
import { readdir } from "node:fs/promises";
import { join } from "node:path";
import { markerNames, textMarker } from "../../platform/base/index.ts";
import { hostMarker, type MemberLocation, memberPaths } from "./layout/index.ts";

const originMarker = (dataDir: string) =>
  hostMarker(join(dataDir, "member", markerNames.origin), { format: textMarker });

/** @param conversion - Describes the other inputs that affect the result, such as the target version. */
export async function computeOrigin({ dataDir, walDir }: MemberLocation, conversion: string): Promise<string> {
  const { wal } = memberPaths(dataDir, walDir);
  const hash = createHash("sha256");
  for (const name of (await readdir(wal)).filter((name) => name.endsWith(".wal")).sort()) {
    for await (const chunk of createReadStream(join(wal, name))) hash.update(chunk);
  }
  return `${conversion} ${hash.digest("hex")}\n`;
}

export async function hasOrigin(dataDir: string, origin: string): Promise<boolean> {
  return (
    (await originMarker(dataDir)
      .read()
      .catch(() => undefined)) === origin
  );
}

export async function writeOrigin(building: string, origin: string | undefined): Promise<void> {
  if (origin !== undefined) await originMarker(building).write(origin);
}

import { createHash } from "node:crypto";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import type { TestContext } from "node:test";
import { planBolt } from "../../../src/store/backend/bolt/index.ts";
import { EagerClock } from "../../../src/store/mvcc/testing/eager-clock.ts";
import { temporaryDirectory } from "../../support/temporary-directory.ts";

/** A snapshot of a store without keys, with its checksum. */
export async function emptySnapshot(t: TestContext): Promise<string> {
  const names = ["alarm", "auth", "cluster", "key", "lease", "members", "meta"];
  const buckets = names.map((name) => ({ name, async *pairs() {} }));
  const image = await planBolt(buckets, { clock: new EagerClock() });
  const bytes = Buffer.concat(await Array.fromAsync(image.chunks()));
  const path = join(await temporaryDirectory(t), "empty.db");
  await writeFile(path, Buffer.concat([bytes, createHash("sha256").update(bytes).digest()]));
  return path;
}

// Creates stores of data format 2 that are larger than the samples, without a build of an earlier release.
import { rm } from "node:fs/promises";
import { Level } from "level";
import { hostDisk } from "../../src/platform/host/index.ts";
import { openLevelBackend, storedBuckets } from "../../src/store/backend/index.ts";
import { OldDatabase } from "../../src/store/backend/testing/old-format.ts";

/** Replaces the store of a stopped member by one with the same content. */
export async function convertToFormat2(path: string): Promise<void> {
  const backend = await openLevelBackend({ path, disk: hostDisk() });
  const snapshot = await backend.snapshot();
  const old = new OldDatabase(0);
  for (const bucket of storedBuckets) {
    for await (const chunk of snapshot.entries(bucket)) for (const { key, value } of chunk) old.put(bucket, key, value);
  }
  for await (const page of snapshot.records()) old.putPage(page, snapshot.consistentIndex);
  await snapshot.close();
  await backend.close();
  await rm(path, { recursive: true });
  const level = new Level<Buffer, Buffer>(path, { keyEncoding: "buffer", valueEncoding: "buffer" });
  // One batch at a time, so that there are tables as well as a log.
  for (const operation of old.operations) await level.batch([operation]);
  await level.close();
}

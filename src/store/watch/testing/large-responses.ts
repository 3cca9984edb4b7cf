import assert from "node:assert/strict";
import { isMissing, type PageLease } from "../../mvcc/index.ts";
import type { LargeRevision } from "../large-revision.ts";

/** The encoded responses of a large revision, which is then released. */
export async function readLargeResponses(large: LargeRevision): Promise<Buffer[]> {
  const responses: Buffer[] = [];
  const slices: Buffer[] = [];
  let length: number | undefined;
  let lease: PageLease | undefined;
  try {
    for (const output of large.read()) {
      if (isMissing(output)) {
        lease?.release();
        lease = await large.held.load(output.pages);
      } else if (output?.kind === "response") responses.push(Buffer.concat(output.pieces));
      else if (output?.kind === "length") length = output.bytes;
      else if (output?.kind === "slice") slices.push(output.bytes);
    }
  } finally {
    lease?.release();
    large.held.release();
  }
  if (length === undefined) return responses;
  const whole = Buffer.concat(slices);
  assert.equal(whole.length, length, "the slices have the announced length");
  return [whole];
}

// The recorded transcripts are what upstream etcd produces, and recording is deterministic.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { assertSameTranscript } from "../conformance/same-transcript.ts";
import { runCommand } from "../support/command.ts";
import { temporaryDirectory } from "../support/temporary-directory.ts";
import { requireUpstream } from "../support/upstream.ts";
import { recordings } from "./recordings.ts";

const root = join(import.meta.dirname, "../..");
/** Enough to build upstream etcd first. */
const recordTimeoutMs = 14 * 60_000;

test("recording again gives the transcripts in the repository", async (t) => {
  if (requireUpstream(t, "go") === undefined) return;
  if (requireUpstream(t, "etcd") === undefined) return;
  if (requireUpstream(t, "etcdctl") === undefined) return;
  const directory = await temporaryDirectory(t);
  const args = [join(root, "scripts/record.ts"), directory];
  const { exit, stderr } = await runCommand(process.execPath, args, { timeoutMs: recordTimeoutMs });
  assert.equal(exit, 0, stderr);
  for (const { path } of recordings) {
    await t.test(path, () => {
      const read = (parent: string) => readFileSync(join(parent, path), "utf8");
      assertSameTranscript(read(directory), read(root));
    });
  }
});

import assert from "node:assert/strict";
import { test } from "node:test";
import { SeededRandom } from "../../../src/platform/base/testing/seeded-random.ts";
import { testSeed } from "../../../src/platform/base/testing/test-run.ts";
import { requireUpstream } from "../../support/upstream.ts";
import { formatPem, type LoadRequest } from "./edited-files.ts";
import { load, loadWithGo } from "./loaders.ts";

const insertions = ["#", " ", "\t", "\n", "\r\n", "-", "=", ":", "A", "AAAA", "a: b\n", "\0", "-----END A-----\n"];

/** Three short blocks with a few insertions and deletions, half of them at the start or end of a line. */
function generateFile(random: SeededRandom): LoadRequest {
  const block = (label: string) => formatPem(label, Buffer.alloc(random.below(60), label));
  let text = block("A") + block("B C") + block("A");
  for (let left = 1 + random.below(4); left > 0; left--) {
    const anywhere = random.below(text.length);
    const at = random.below(2) === 0 ? anywhere : Math.max(0, text.indexOf("\n", anywhere) + random.below(2));
    const inserted = random.below(3) === 0 ? "" : insertions[random.below(insertions.length)]!;
    text = text.slice(0, at) + inserted + text.slice(inserted === "" ? at + 1 + random.below(4) : at);
  }
  return { kind: "blocks", file: Buffer.from(text) };
}

test("the parser finds the blocks that encoding/pem finds in randomly damaged files", async (t) => {
  if (requireUpstream(t, "go") === undefined) return;
  const random = new SeededRandom(testSeed);
  const generated = Array.from({ length: 50_000 }, () => generateFile(random));
  // Go may mistake an END line with a colon for a header, and accepts a BEGIN marker directly after "-----END ".
  const files = generated.filter(({ file }) => !/-----END ([^\n]*:|-----BEGIN )/.test(file.toString()));
  for (const [at, upstream] of loadWithGo(files).entries()) {
    assert.deepEqual(await load(files[at]!), upstream, `seed ${testSeed}: ${JSON.stringify(`${files[at]!.file}`)}`);
  }
});

import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { test } from "node:test";
import { crc32c } from "../../src/platform/base/index.ts";
import { useHardwareCrc } from "../../src/platform/host/index.ts";
import { compileCrcLibrary } from "./crc-library.ts";

const library = compileCrcLibrary();
const skip = library === undefined && (process.arch !== "x64" || !process.env.CI) && "needs x64 and c++";

test("anything but the library is ignored", () => {
  assert.equal(useHardwareCrc(Buffer.alloc(0)), false);
  assert.equal(useHardwareCrc(Buffer.from("no library")), false);
});

test("the instruction gives the checksums of the lookup tables, at every alignment and length", { skip }, () => {
  const bytes = createHash("shake256", { outputLength: 70_000 }).digest();
  const lengths = [...Array.from({ length: 48 }, (_, n) => 496 + n), 65_536];
  const sums = () =>
    [0, 1, 0x8000_0000, 0xffff_ffff].flatMap((previous) =>
      lengths.flatMap((length) => Array.from({ length: 9 }, (_, at) => crc32c(previous, bytes, at, at + length))),
    );
  const byTables = sums();
  assert.equal(useHardwareCrc(library), true);
  assert.deepEqual(sums(), byTables);
});

test("every build gives the same library", { skip }, () => {
  assert.deepEqual(compileCrcLibrary(), library);
});

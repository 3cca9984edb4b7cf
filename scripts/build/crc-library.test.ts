import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { createHash } from "node:crypto";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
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

test("LevelDB uses the library, and reads the same files with and without it", { skip }, (t) => {
  const directory = mkdtempSync(join(tmpdir(), "etcd-crc-"));
  t.after(() => rmSync(directory, { recursive: true }));
  const append = (text: string, crcLibrary: Buffer | undefined) => {
    const script = `
      import { Level } from "level";
      import { useHardwareCrc } from "./src/platform/host/index.ts";
      useHardwareCrc(Buffer.from("${crcLibrary?.toString("base64") ?? ""}", "base64"));
      const level = new Level(${JSON.stringify(directory)});
      await level.put("${text}", "${text}".repeat(5000));
      console.log((await level.values().all()).map((value) => value[0] + value.length).join());`;
    const env = { ...process.env, LD_DEBUG: "bindings" };
    const options = { cwd: join(import.meta.dirname, "../.."), env, encoding: "utf8", maxBuffer: 1 << 26 } as const;
    const { stdout, stderr } = spawnSync(process.execPath, ["--input-type=module", "-e", script], options);
    return [stdout.trim(), /classic-level.* to \/proc\/self\/fd\/.*AcceleratedCRC32C/.test(stderr)];
  };
  // Opening a database verifies the checksums in its log and manifest.
  assert.deepEqual(append("a", library), ["a5000", true]);
  assert.deepEqual(append("b", undefined), ["a5000,b5000", false]);
  assert.deepEqual(append("c", library), ["a5000,b5000,c5000", true]);
});

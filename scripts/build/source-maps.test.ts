import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { copyFileSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { temporaryDirectory } from "../../test/support/temporary-directory.ts";
import { packSourceMaps } from "../release/pack-source-maps.ts";
import { bundleFiles } from "./bundle-programs.ts";
import { mapStackTrace, moveSourceMaps } from "./source-maps.ts";

test("a stack trace of a minified program maps to its source, and maps do not change the program", async (t) => {
  const root = await temporaryDirectory(t);
  const [outDir, maps] = [join(root, "lib"), join(root, "maps")];
  const filler = "console.log(process.pid as number);\n".repeat(100);
  writeFileSync(join(root, "main.ts"), `${filler}function fail(): void {\n  throw new Error("failed");\n}\nfail();\n`);
  const build = async (hasSourceMaps: boolean) => {
    await bundleFiles({ root, outDir, entryPoints: { etcd: "main.ts" }, plugins: [], hasSourceMaps }, ".code");
    return readFileSync(join(outDir, "etcd.code"), "utf8");
  };
  assert.equal(await build(false), await build(true));
  await moveSourceMaps({ root, from: outDir, to: maps });
  assert.deepEqual(readdirSync(outDir), ["etcd.code"]);
  assert.equal(
    String(spawnSync("tar", ["-tz"], { input: await packSourceMaps(maps, 0) }).stdout),
    "maps/\nmaps/etcd.code.map\n",
  );

  copyFileSync(join(import.meta.dirname, "../../packaging/start-program.cjs"), join(outDir, "etcd.cjs"));
  const { stderr } = spawnSync(process.execPath, [join(outDir, "etcd.cjs")], { encoding: "utf8" });
  // As printed, in a JSON log, and from the single executable.
  for (const trace of [stderr, JSON.stringify({ stderr }), stderr.replaceAll(`${outDir}/`, "")]) {
    assert.match(mapStackTrace(trace, maps), /at fail \(main\.ts:102:9\).*at main\.ts:104:1.*etcd\.cjs:\d+/s);
  }
});

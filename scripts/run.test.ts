import assert from "node:assert/strict";
import { execFileSync, spawnSync } from "node:child_process";
import { cpSync, mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { temporaryDirectory } from "../test/support/temporary-directory.ts";

test("npm run package installs sd-notify if an earlier command could not", async (t) => {
  const cwd = await temporaryDirectory(t);
  cpSync(join(import.meta.dirname, "run.mjs"), join(cwd, "scripts/run.mjs"));
  for (const file of ["package-lock.json", "scripts/build.ts", "scripts/package.ts"])
    writeFileSync(join(cwd, file), "");
  writeFileSync(join(cwd, "npm"), '#!/bin/sh\nprintf "$1"\n', { mode: 0o755 });
  mkdirSync(join(cwd, "node_modules"));
  const options = { cwd, env: { PATH: cwd }, encoding: "utf8", stdio: "pipe" } as const;
  const run = (task: string) => execFileSync(process.execPath, ["scripts/run.mjs", task], options);
  assert.deepEqual(["build", "build", "package"].map(run), ["install", "", "install"]);
  mkdirSync(join(cwd, "node_modules/sd-notify"));
  assert.equal(run("package"), "");
});

test("a Node that is too old is told which version is needed", () => {
  const pretend = 'data:text/javascript,Object.defineProperty(process.versions, "node", { value: "24.0.0" })';
  const args = ["--import", pretend, join(import.meta.dirname, "run.mjs"), "none"];
  const { status, stderr } = spawnSync(process.execPath, args, { encoding: "utf8" });
  assert.equal(status, 1);
  assert.match(stderr, /expected Node 26 or later/);
});

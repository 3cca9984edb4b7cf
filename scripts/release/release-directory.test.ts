import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { existsSync } from "node:fs";
import { mkdir, readdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { temporaryDirectory } from "../../test/support/temporary-directory.ts";
import { type Staging, writeRelease } from "./release-directory.ts";

const fill = ({ outDir }: Staging) => writeFile(join(outDir, "etcd.deb"), "package");

test("a release has checksums, nothing of an interrupted run, and is never replaced", async (t) => {
  const root = await temporaryDirectory(t);
  const target = join(root, "release");
  await mkdir(`${target}.partial/run-old/release`, { recursive: true });
  await writeRelease({ root, target }, fill);
  await assert.rejects(writeRelease({ root, target }, fill), /it is not empty; remove it/);
  assert.deepEqual(await readdir(root), ["release"]);
  const env = { ...process.env, LC_ALL: "C" };
  assert.equal(String(execFileSync("sha256sum", ["-c", "SHA256SUMS"], { cwd: target, env })), "etcd.deb: OK\n");
});

test("an unfinished release is invisible, and a failed one leaves nothing", async (t) => {
  const root = await temporaryDirectory(t);
  const target = join(root, "release");
  const failing = writeRelease({ root, target }, async (staging) => {
    await fill(staging);
    assert.ok(!existsSync(target));
    throw new Error("rpmbuild failed");
  });
  await assert.rejects(failing, /rpmbuild failed/);
  assert.deepEqual(await readdir(root), []);
});

test("a second run at the same time is rejected, and does not disturb the first", async (t) => {
  const root = await temporaryDirectory(t);
  const target = join(root, "release");
  await writeRelease({ root, target }, async (staging) => {
    await fill(staging);
    await assert.rejects(writeRelease({ root, target }, fill), /another release is being built/);
  });
  assert.deepEqual((await readdir(target)).sort(), ["SHA256SUMS", "etcd.deb"]);
});

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { test } from "node:test";
import { createTar, type TarEntry } from "./tar.ts";

test("tar reads an archive with its owners, modes, links and long names", async () => {
  const long = `${"subdir/".repeat(14)}${"n".repeat(90)}`;
  const entries: TarEntry[] = [
    { kind: "link", path: "b/sh", target: "busybox" },
    { kind: "file", path: long, mode: 0o644, content: Buffer.from("text") },
    { kind: "directory", path: "a", mode: 0o1777, owner: [1001, 7] },
  ];
  const archive = await createTar(entries, 86_400);
  assert.deepEqual(await createTar([...entries].reverse(), 86_400), archive);
  const args = ["--list", "--verbose", "--numeric-owner", "--utc", "--file=-"];
  const lines = execFileSync("tar", args, { input: archive, encoding: "utf8" }).split("\n");
  assert.match(lines[0]!, /^drwxrwxrwt 1001\/7 +0 1970-01-02 00:00 a\/$/);
  assert.match(lines[2]!, /^lrwxrwxrwx 0\/0 .* b\/sh -> busybox$/);
  assert.ok(lines.at(-2)!.endsWith(long));
});

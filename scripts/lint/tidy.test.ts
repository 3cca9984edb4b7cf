import assert from "node:assert/strict";
import { test } from "node:test";
import { findFolderCycles, moduleOf, tidy } from "./tidy.ts";

test("moduleOf finds the innermost module that holds a path", () => {
  assert.equal(moduleOf("src/wire/http2/frame.ts"), "wire/http2");
  assert.equal(moduleOf("src/backend/bolt/page.ts"), "backend/bolt");
  assert.equal(moduleOf("src/backend/batch.ts"), "backend");
  assert.equal(moduleOf("scripts/build.ts"), undefined);
});

test("tidy refuses an import that is not allowed", () => {
  const text = 'import { propose } from "../server/index.ts";\n';
  assert.match(tidy([{ path: "src/mvcc/store.ts", text }])[0]!, /mvcc may not import server/);
});

test("tidy refuses to reach into a module", () => {
  const text = 'import { Batch } from "../backend/batch.ts";\n';
  assert.match(tidy([{ path: "src/mvcc/store.ts", text }])[0]!, /reaches into backend/);
});

test("tidy refuses clocks, randomness and node modules in pure modules, but not in their tests", () => {
  const text = 'import fs from "node:fs";\nconst now = Date.now();\n';
  assert.equal(tidy([{ path: "src/raft/step.ts", text }]).length, 2);
  assert.equal(tidy([{ path: "src/raft/step.test.ts", text }]).length, 0);
});

test("tidy refuses markers of unfinished work", () => {
  const text = "// TODO later\n";
  assert.equal(tidy([{ path: "src/base/x.ts", text }]).length, 1);
});

test("findFolderCycles names the folders of a cycle, and lets one come and go to the folder that it lies in", () => {
  const files = [
    { path: "src/server/log/a.ts", text: 'import "../apply/b.ts";\nimport "../limits.ts";\n' },
    { path: "src/server/apply/b.ts", text: "" },
    { path: "src/server/apply/c.ts", text: 'import "../log/d.ts";\n' },
    { path: "src/server/apply/b.test.ts", text: 'import "../read/e.ts";\n' },
    { path: "src/server/read/e.ts", text: 'import "../apply/b.ts";\n' },
    { path: "src/server/log/d.ts", text: "" },
    { path: "src/server/limits.ts", text: "" },
    { path: "src/server/member.ts", text: 'import "./log/a.ts";\n' },
  ];
  const cycle = ["src/server/log", "src/server/apply", "src/server/log"];
  assert.deepEqual(findFolderCycles(files), [cycle]);
  assert.equal(tidy(files).length, 1);
});

test("tidy refuses a part of the server that knows a later one", () => {
  const text = 'import { Member } from "../member/member.ts";\n';
  const complaints = tidy([{ path: "src/server/peers/link.ts", text }]);
  assert.match(complaints.join(), /a later layer/);
  assert.deepEqual(tidy([{ path: "src/server/start/start.ts", text }]), []);
});

test("tidy refuses two parts of a member with one name", () => {
  const sharesName = (path: string) =>
    tidy([
      { path: "src/peer/link.ts", text: "export class Link {}\n" },
      { path, text: "export interface Link {}\n" },
    ]).some((complaint) => complaint.includes("src/peer/link.ts exports Link too"));
  assert.equal(sharesName("src/server/peers/link.ts"), true);
  assert.equal(sharesName("src/ctl/link.ts"), false);
});

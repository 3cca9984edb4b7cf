import assert from "node:assert/strict";
import { test } from "node:test";
import { findDirectoryCycles, moduleOf, tidy } from "./tidy.ts";

test("moduleOf finds the innermost module that holds a path", () => {
  assert.equal(moduleOf("src/wire/http2/frame.ts"), "wire/http2");
  assert.equal(moduleOf("src/store/backend/bolt/page.ts"), "store/backend/bolt");
  assert.equal(moduleOf("src/store/backend/batch.ts"), "store/backend");
  assert.equal(moduleOf("scripts/build.ts"), undefined);
});

test("tidy rejects an import that is not allowed", () => {
  const text = 'import { propose } from "../lease/index.ts";\n';
  assert.match(tidy([{ path: "src/store/mvcc/store.ts", text }])[0]!, /store\/mvcc may not import store\/lease/);
});

test("tidy rejects an import of a higher top-level directory, even a dynamic one from a module that may import all", () => {
  const check = (text: string) => tidy([{ path: "src/server/startup/run-member.ts", text }]);
  assert.match(
    check('await import("../../bin/etcdctl/index.ts");').join(),
    /may not import bin, which is in a higher layer/,
  );
  assert.deepEqual(check('await import("../../console/backend/reports.ts");'), []);
});

test("tidy rejects a source file outside the modules", () => {
  assert.match(tidy([{ path: "src/store/helpers.ts", text: "" }]).join(), /not in a module/);
});

test("tidy rejects a static import that bypasses the index of a module", () => {
  const text = 'import { Batch } from "../backend/batch.ts";\n';
  assert.match(tidy([{ path: "src/store/mvcc/store.ts", text }])[0]!, /expected src\/store\/backend\/index\.ts/);
});

test("tidy rejects clocks, randomness and node modules in pure modules, but not in their tests", () => {
  const text = 'import fs from "node:fs";\nconst now = Date.now();\n';
  assert.equal(tidy([{ path: "src/raft/step.ts", text }]).length, 2);
  assert.equal(tidy([{ path: "src/raft/step.test.ts", text }]).length, 0);
});

test("tidy rejects a comment of more than 120 columns", () => {
  const check = (columns: number) => tidy([{ path: "scripts/x.ts", text: "  // ".padEnd(columns, "x") }]);
  assert.deepEqual(check(120), []);
  assert.match(check(121).join(), /wrap comments/);
});

test("tidy rejects markers of unfinished work", () => {
  const text = "// TODO later\n";
  assert.equal(tidy([{ path: "src/platform/base/x.ts", text }]).length, 1);
});

test("findDirectoryCycles lists the directories of a cycle, and ignores imports to and from a parent", () => {
  const files = [
    { path: "src/server/core/log/a.ts", text: 'import "../apply/b.ts";\nimport "../limits.ts";\n' },
    { path: "src/server/core/apply/b.ts", text: "" },
    { path: "src/server/core/apply/c.ts", text: 'import "../log/d.ts";\n' },
    { path: "src/server/core/apply/b.test.ts", text: 'import "../read/e.ts";\n' },
    { path: "src/server/core/read/e.ts", text: 'import "../apply/b.ts";\n' },
    { path: "src/server/core/log/d.ts", text: "" },
    { path: "src/server/core/limits.ts", text: "" },
    { path: "src/server/core/member.ts", text: 'import "./log/a.ts";\n' },
  ];
  const cycle = ["src/server/core/log", "src/server/core/apply", "src/server/core/log"];
  assert.deepEqual(findDirectoryCycles(files), [cycle]);
  assert.equal(tidy(files).length, 1);
});

test("tidy rejects an import of a later layer within a module", () => {
  const text = 'import { Member } from "../member/member.ts";\n';
  const violations = tidy([{ path: "src/server/core/peers/link.ts", text }]);
  assert.match(violations.join(), /a later layer/);
  assert.deepEqual(tidy([{ path: "src/server/core/open/start.ts", text }]), []);
});

test("tidy rejects two exported types with the same name in a member", () => {
  const sharesName = (path: string) =>
    tidy([
      { path: "src/server/peer/link.ts", text: "export class Link {}\n" },
      { path, text: "export interface Link {}\n" },
    ]).some((violation) => violation.includes("src/server/peer/link.ts exports Link too"));
  assert.equal(sharesName("src/server/core/peers/link.ts"), true);
  assert.equal(sharesName("src/admin/link.ts"), false);
});

test("tidy rejects a log caller that names another file", () => {
  const check = (text: string) => tidy([{ path: "src/server/startup/run-member.ts", text }]);
  assert.match(check('log.logger("bin/run-member.ts");').join(), /logs as bin\/run-member.ts/);
  assert.deepEqual(check('log.logger("server/startup/run-member.ts");'), []);
});

// Goal: no finding of doctor names a command without a test that runs it.
// @reads tree
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { doctorCatalog } from "../../src/admin/doctor/catalog.ts";
import type { FindingCatalog } from "../../src/platform/base/index.ts";
import { remedyTable } from "./table.ts";

const read = (path: string): string => readFileSync(join(import.meta.dirname, "..", path), "utf8");

const readOnly = "doctor|du|member list|endpoint status|cluster proxies|status";
const changingCommand = new RegExp(`\\b(etcdctl|etcdutl|systemctl|timedatectl) (?!${readOnly})\\w`);

/** The remedies with all parameters set, and with all unset. One that is a parameter itself may name any command. */
function listRemedies(code: string): string[] {
  return [["x"], undefined].flatMap((value) => {
    const given = { remedy: "etcdctl restore", clusters: [] };
    const params = new Proxy(given, { get: (_, name) => Reflect.get(given, name) ?? value });
    try {
      const message = (doctorCatalog as FindingCatalog)[code]!(params as never);
      return ["remedy" in message ? message.remedy : ""];
    } catch {
      return [];
    }
  });
}

test("every code of doctor has a row in test/remedies/table.ts", () => {
  assert.deepEqual(Object.keys(remedyTable).sort(), Object.keys(doctorCatalog).sort());
});

test("each row agrees with the remedy, the test or the manual", () => {
  for (const [code, row] of Object.entries(remedyTable)) {
    if (row.kind === "no-command") {
      assert.notDeepEqual(listRemedies(code), [], `the parameters of this test do not suit ${code}`);
      for (const remedy of listRemedies(code)) assert.doesNotMatch(remedy, changingCommand, `${code} needs a test`);
    } else if (row.kind === "tested") {
      for (const file of row.files) assert.ok(read(file).includes(`"${code}`), `${file} names ${code}`);
    } else {
      assert.ok(read("../docs/internals/testing/suites.md").includes(`| \`${code}\` |`), `the manual lists ${code}`);
    }
  }
});

import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { test } from "node:test";
import { etcdctl } from "../../../src/bin/etcdctl/commands.ts";
import { etcdutl } from "../../../src/bin/etcdutl/commands.ts";
import { commandPath } from "../../../src/platform/cli/command.ts";
import { toVariableName } from "../../../src/platform/config/table/setting.ts";
import { findRow, flagsOf, settingNames } from "../../../src/platform/config/table/settings-table.ts";
import { skipOutsideCi } from "../../../test/support/skip.ts";
import { pages } from "../contents.ts";
import { isInstalled } from "../tools.ts";
import { runnable } from "./command-page.ts";
import { bold, escaped, item, page, paragraph, section } from "./roff.ts";

const made = pages(1_700_000_000);

test("the pages of etcd have every flag and variable", () => {
  for (const name of settingNames) {
    const row = findRow(name);
    for (const flag of flagsOf(name)) assert.ok(made.get("man8/etcd.8")!.includes(escaped(flag)), flag);
    if (row.environment === false) continue;
    assert.ok(made.get("man5/etcd.conf.5")!.includes(bold(toVariableName(row.flag))), row.flag);
  }
});

test("the page of a program has every command that is not hidden", () => {
  for (const program of [etcdctl, etcdutl]) {
    const text = made.get(`man1/${program.name}.1`)!;
    const commands = runnable([program]);
    assert.ok(commands.length > 5);
    for (const path of commands) assert.ok(text.includes(`.PP\n`) && text.includes(bold(commandPath(path))));
  }
});

test("characters with a meaning in roff are escaped", () => {
  assert.equal(escaped(".x 'y' -z \\n"), "\\&.x \\(aqy\\(aq \\-z \\en");
  const text = page(
    { name: "a-b", section: 1, short: "does", date: "2026-01-02", source: "s 1" },
    section("See") + paragraph("one") + item(bold("-x"), "two"),
  );
  const head = '.TH A\\-B 1 2026-01-02 "s 1"\n.SH NAME\na\\-b \\- does\n';
  assert.equal(text, `${head}.SH SEE\none\n.TP\n\\fB\\-x\\fR\ntwo\n`);
});

test("man and mandoc report no errors in any page", (t) => {
  const checkers: readonly (readonly [string, ...string[]])[] = [
    ["mandoc", "-Tlint", "-Wwarning"],
    ["man", "--warnings", "-E", "UTF-8", "-l"],
  ];
  const there = checkers.filter(([program]) => isInstalled(program));
  if (there.length === 0) return skipOutsideCi(t, "neither mandoc nor man is here: apt-get install mandoc");
  const directory = mkdtempSync(join(tmpdir(), "etcd-pages-"));
  t.after(() => rmSync(directory, { recursive: true }));
  for (const [name, text] of made) {
    const file = join(directory, basename(name));
    writeFileSync(file, text);
    for (const [program, ...args] of there) {
      const env = { ...process.env, LC_ALL: "C.UTF-8", MANWIDTH: "80" };
      const { stdout, stderr } = spawnSync(program, [...args, file], { encoding: "utf8", env });
      assert.equal(program === "mandoc" ? stdout + stderr : stderr, "", `${program} ${name}`);
    }
  }
});

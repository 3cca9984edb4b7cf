import assert from "node:assert/strict";
import { test } from "node:test";
import { fc } from "../../base/testing/fast-check.ts";
import { toVariableName } from "../table/setting.ts";
import { findRow, flagsOf, settingNames } from "../table/settings-table.ts";
import { readEnvironmentFile } from "./env-file.ts";

test("every setting but version is read from a line of its variable", () => {
  for (const name of settingNames.filter((n) => findRow(n).environment !== false)) {
    for (const flag of flagsOf(name)) {
      const variable = toVariableName(flag);
      const { givens } = readEnvironmentFile(`# c\n${variable}='a b'\n`, "etcd.conf");
      const source = { kind: "file", style: "environment", path: "etcd.conf", line: 2 } as const;
      assert.deepEqual(givens, [{ setting: name, flag, text: "a b", source: { ...source, key: variable } }]);
    }
  }
});

test("values follow systemd's rules, not those of INI files", () => {
  const cases: [string, string][] = [
    ["a ; b # c", "a ; b # c"],
    ["true", "true"],
    ["null", "null"],
    ['"a\\nb"', "a\\nb"],
    ["'\"x\"'", '"x"'],
    ["a=b=c", "a=b=c"],
    ["[x]", "[x]"],
    ['"line\nbreak"', "line\nbreak"],
    ["naïve\u2028☃", "naïve\u2028☃"],
  ];
  for (const [written, value] of cases) {
    assert.equal(readEnvironmentFile(`ETCD_NAME=${written}\n`, "f").givens[0]?.text, value);
  }
});

test("any value reaches the setting unchanged", async () => {
  await fc.assert(
    fc.property(fc.string({ unit: "binary", minLength: 1 }), (text) => {
      const value = text.replaceAll("'", "").replaceAll("\r", "") || "x";
      assert.equal(readEnvironmentFile(`ETCD_NAME='${value}'`, "f").givens[0]?.text, value);
    }),
  );
});

test("a repeated variable gives both values in order", () => {
  const { givens } = readEnvironmentFile("ETCD_NAME=a\nETCD_NAME=b\n", "f");
  assert.deepEqual(
    givens.map(({ text }) => text),
    ["a", "b"],
  );
});

test("ignored lines cause a warning", () => {
  const text = "a name=a\nETCD_NAEM=b\nOTHER=c\nETCD_WAL_DIR='open\n";
  const { givens, warnings } = readEnvironmentFile(text, "f");
  assert.deepEqual(
    givens.map(({ setting }) => setting),
    ["walDir"],
  );
  assert.deepEqual(
    warnings.map(({ message }) => message),
    [
      "ignored a line with an invalid variable name",
      "unterminated quote: the value extends to the end of the file",
      "unrecognized environment variable",
    ],
  );
});

test("a line with export applies, with a warning that systemd ignores it and what to do", () => {
  const text = "\ufeffETCD_WAL_DIR=/w\nexport ETCD_NAME=a\n export  ETCD_MAX_WALS = 7\n";
  const textsBy = (reader: "etcd" | "systemd") =>
    readEnvironmentFile(text, "f", reader).givens.map((given) => given.text);
  // If the program reads a file itself, the mark is removed before.
  assert.deepEqual(textsBy("etcd"), ["a", "7"]);
  assert.deepEqual(textsBy("systemd"), []);
  const { warnings } = readEnvironmentFile(text, "f", "systemd");
  const remedies = [/save it without one$/, /remove the word export$/];
  for (const [at, remedy] of [remedies[0]!, remedies[1]!, remedies[1]!].entries()) {
    assert.match(warnings[at]!.message, remedy);
  }
});

test("any text can be read", async () => {
  const word = fc.constantFrom("ETCD_NAME", "=", "__proto__", "[]", "[x]", "'", '"', "\\", "\n");
  const text = fc.array(fc.oneof(word, fc.string({ unit: "binary" }))).map((w) => w.join(""));
  await fc.assert(fc.property(text, (given) => void readEnvironmentFile(given, "f")));
});

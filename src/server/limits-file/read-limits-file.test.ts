// @reads docs/how-to/user-limits.md
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { readLimitsFile } from "./read-limits-file.ts";

const read = (text: string) => readLimitsFile(text, "limits.yml");

test("users have the default limits unless they have their own, and none means no limit", () => {
  const { default: all, users } = read(`
users:
  ann:
    requests-per-second: 50
    watches: none
    prefixes:
      app/: { keys: 10 }
      "": { bytes: 1GiB }
default:
  requests-per-second: 1000
  bytes-in-flight: 64MiB
  watches: 3
`);
  assert.deepEqual(all, { requestsPerSecond: 1_000, bytesInFlight: 64 * 2 ** 20, watches: 3, prefixes: new Map() });
  assert.deepEqual(users.get("ann"), {
    requestsPerSecond: 50,
    bytesInFlight: 64 * 2 ** 20,
    watches: undefined,
    prefixes: new Map([
      ["app/", { keys: 10, bytes: undefined }],
      ["", { keys: undefined, bytes: 2 ** 30 }],
    ]),
  });
});

test("an empty file has no limits", () => {
  for (const text of ["", "# nothing\n", "default:\nusers:\n"]) {
    assert.equal(read(text).default.requestsPerSecond, undefined);
  }
});

test("an error contains the line and what is allowed", () => {
  const names = "requests-per-second, bytes-in-flight, watches, prefixes";
  const cases = [
    ["defaults:\n", 'limits.yml:1: "defaults"; expected default or users'],
    ["default:\n  watchs: 3\n", `limits.yml:2: "watchs"; expected one of ${names}`],
    ["default:\n  watches: many\n", 'limits.yml:2: watches is "many"; expected a number, at least 1, or none'],
    ["default:\n  watches: 0\n", 'limits.yml:2: watches is "0"; expected a number, at least 1, or none'],
    ["default:\n  watches: 3KiB\n", 'limits.yml:2: watches is "3KiB"; expected a number, at least 1, or none'],
    [
      "users:\n  ann:\n    bytes-in-flight: 3 MB\n",
      'limits.yml:3: bytes-in-flight is "3 MB"; expected a number of bytes such as 64MiB, at least 1, or none',
    ],
    ["users: ann\n", 'limits.yml:1: "users"; expected names of users, each with limits'],
    ["users:\n  ann:\n    prefixes:\n      a/: { size: 1 }\n", 'limits.yml:4: "size"; expected one of keys, bytes'],
    ["users:\n  j\ufffdrg:\n", "limits.yml:2: the name is not UTF-8; expected a file in UTF-8"],
    ["- a\n", "limits.yml:1: the file is not a map; expected default and users"],
    ["default:\n  watches: 1\n  watches: 2\n", "limits.yml:3: Map keys must be unique; expected YAML"],
  ];
  for (const [text, message] of cases) assert.throws(() => read(text!), { message });
});

test("the example in the docs is valid", () => {
  const page = readFileSync(new URL("../../../docs/how-to/user-limits.md", import.meta.url), "utf8");
  const [, example = ""] = /```yaml\n(.*?)```/s.exec(page)!;
  assert.ok(read(example).users.size > 0);
});

test("an alias is rejected with its line, wherever it is", () => {
  for (const line of ["b: *all", "b: { watches: *five }", "b: { <<: *all }", "*five : {}"]) {
    const text = `users:\n  a: &all { watches: &five 5 }\n  ${line}\n`;
    assert.throws(() => read(text), /limits.yml:3: YAML aliases are not supported/);
  }
});

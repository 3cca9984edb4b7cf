import assert from "node:assert/strict";
import { fstatSync } from "node:fs";
import { test } from "node:test";
import { ConfigError } from "../../platform/config/index.ts";
import { formatConfigError } from "./config-error.ts";

const failure = new ConfigError({
  setting: "election-timeout",
  given: "abc",
  source: { kind: "environment", variable: "ETCD_ELECTION_TIMEOUT" },
  reason: "invalid value for --election-timeout",
  allowed: "a positive integer (milliseconds)",
  exitCode: 1,
});

const texts: Readonly<Record<string, string>> = {
  "/etc/etcd/etcd.conf": "# Head.\nETCD_ELECTION_TIMEOUT=1000\n\nETCD_ELECTION_TIMEOUT=abc\n",
  "/etc/etcd/other.conf": "ETCD_NAME=other\n",
};

function errorFor(env: Record<string, string>): Promise<string> {
  return formatConfigError(failure, {
    env,
    readFile: async (path) => {
      const text = texts[path];
      if (text === undefined) throw new Error(`no file ${path}`);
      return Buffer.from(text);
    },
  });
}

test("an error in a file of the unit is reported with file and line", async () => {
  assert.equal(
    await errorFor({ SETTINGS_FILES: "/etc/etcd/etcd.conf:/etc/default/etcd" }),
    'Cannot start: invalid value for --election-timeout: value "abc" from file /etc/etcd/etcd.conf:4 (ETCD_ELECTION_TIMEOUT), ' +
      "allowed: a positive integer (milliseconds)\n" +
      "Run etcd --check-config to check all settings of the service.\n",
  );
});

test("elsewhere it is reported with the variable", async () => {
  for (const env of [{}, { SETTINGS_FILES: "/etc/etcd/other.conf" }]) {
    assert.equal(await errorFor(env), `${failure.message}\nRun etcd --help for all settings.\n`);
  }
});

test("in the journal it has the priority of an error", async () => {
  const { dev, ino } = fstatSync(2);
  const lines = (await errorFor({ JOURNAL_STREAM: `${dev}:${ino}` })).trimEnd().split("\n");
  assert.deepEqual(
    lines.map((line) => line.slice(0, 4)),
    ["<3>C", "<3>R"],
  );
});

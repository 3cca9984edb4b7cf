import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { groups, toVariableName } from "./setting.ts";
import {
  findRow,
  flagsOf,
  ignoredFlags,
  settingByFlag,
  settingByVariable,
  settingByYamlPath,
  settingNames,
} from "./settings-table.ts";

interface FlagFact {
  readonly name: string;
  readonly type: string;
  readonly default: string;
  readonly env: string | null;
  readonly yaml: string | null;
}

const facts = JSON.parse(readFileSync(new URL("../testdata/flags.json", import.meta.url), "utf8")) as {
  flags: FlagFact[];
  ignored: string[];
  featureGates: { name: string; oldFlag?: string }[];
};

test("every flag of etcd 3.4, 3.5 and 3.6 is in the table", () => {
  const missing = facts.flags.filter((fact) => !settingByFlag.has(fact.name));
  assert.deepEqual(missing, []);
  assert.deepEqual([...ignoredFlags].sort(), [...facts.ignored].sort());
});

/**
 * Upstream etcd does not import another program's data, checks its settings only when it starts, has no console, no
 * audit log, no limits, no I/O threads and no CA, and its v2 proxy knows members by their peer URLs only.
 */
const ownFlags = [
  "audit-log",
  "auto-disarm-quota-alarm",
  "auto-renew-certs",
  "auto-repair",
  "check-config",
  "client-memory-bytes",
  "console",
  "data-check-interval",
  "grpc-gateway-cert-auth",
  "import-upstream-data",
  "io-threads",
  "limits-file",
  "proxy-endpoints",
  "readable-journal",
];

test("the table has no flag that etcd lacks, except for the appliance's own", () => {
  const known = new Set([...facts.flags.map((fact) => fact.name), ...ownFlags]);
  assert.deepEqual(
    settingNames.flatMap(flagsOf).filter((flag) => !known.has(flag)),
    [],
  );
});

test("variables and YAML keys are etcd's", () => {
  for (const fact of facts.flags) {
    if (fact.env !== null && fact.env !== undefined) {
      assert.equal(settingByVariable.get(fact.env)?.flag, fact.name);
    }
    if (fact.yaml !== null && fact.yaml !== undefined) {
      assert.equal(settingByYamlPath.get(fact.yaml)?.flag, fact.name);
    }
  }
  assert.ok(!settingByVariable.has("ETCD_VERSION"));
});

test("a name means the same with or without experimental", () => {
  assert.equal(settingByFlag.get("stop-grpc-service-on-defrag")?.name, "stopGrpcServiceOnDefrag");
  assert.equal(settingByVariable.get("ETCD_EXPERIMENTAL_MAX_LEARNERS")?.name, "maxLearners");
  assert.equal(settingByYamlPath.get("initial-corrupt-check")?.name, "initialCorruptCheck");
  assert.equal(settingByFlag.get("corrupt-check-time")?.flag, "corrupt-check-time");
});

test("defaults are etcd's, except that foreign web pages are not allowed", () => {
  for (const fact of facts.flags) {
    const named = settingByFlag.get(fact.name);
    assert.ok(named !== undefined);
    const { kind, default: appliance } = findRow(named.name);
    const theirs = ["cors", "host-whitelist"].includes(fact.name) ? "" : fact.default;
    assert.equal(kind.format(kind.parse(appliance)), kind.format(kind.parse(theirs)), fact.name);
  }
});

test("kinds are etcd's", () => {
  for (const fact of facts.flags) {
    const { kind } = findRow(settingByFlag.get(fact.name)!.name);
    assert.equal(kind.isSwitch === true, fact.type === "bool", fact.name);
    assert.equal(kind.name === "duration", fact.type === "duration", fact.name);
    assert.equal(kind.name === "URL list", fact.type === "url list", fact.name);
  }
});

test("every old flag of a feature gate has that gate in its row", () => {
  for (const { name, oldFlag } of facts.featureGates) {
    if (oldFlag === undefined || oldFlag === null) continue;
    assert.equal(findRow(settingByFlag.get(oldFlag)!.name).feature, name);
  }
});

test("a row is complete: its default is valid, its group exists, its sentence has no full stop and no dashes", () => {
  for (const name of settingNames) {
    const row = findRow(name);
    assert.doesNotThrow(() => row.kind.parse(row.default), name);
    assert.ok(row.group in groups);
    assert.match(row.help, /[^.]$/);
    assert.ok(!row.help.includes("--"), name);
    if (row.zeroMeans !== undefined) assert.doesNotThrow(() => row.kind.parse(row.zeroMeans!));
  }
});

test("io-threads is auto or a small number", () => {
  const { kind } = findRow("ioThreads");
  assert.deepEqual(["auto", "0", "64"].map(kind.parse), ["auto", 0, 64]);
  for (const text of ["", "-1", "65", "many"]) assert.throws(() => kind.parse(text), { name: "ValueError" }, text);
});

test("a variable is the flag in capitals", () => {
  assert.equal(toVariableName("listen-client-urls"), "ETCD_LISTEN_CLIENT_URLS");
});

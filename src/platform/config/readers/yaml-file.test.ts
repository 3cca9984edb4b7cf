import assert from "node:assert/strict";
import { test } from "node:test";
import { stringify } from "yaml";
import { fc } from "../../base/testing/fast-check.ts";
import { ConfigError } from "../config-error.ts";
import { settingByYamlPath } from "../table/settings-table.ts";
import { readYamlFile } from "./yaml-file.ts";

function textsOf(yaml: string): Record<string, string> {
  return Object.fromEntries(readYamlFile(yaml, "f").givens.map((g) => [g.flag, g.text]));
}

function nested(yamlPath: string, value: unknown): unknown {
  return yamlPath.split(".").reduceRight<unknown>((inner, key) => ({ [key]: inner }), value);
}

test("every setting is read from its key, at any depth", () => {
  for (const [yamlPath, named] of settingByYamlPath) {
    const { givens, warnings } = readYamlFile(stringify(nested(yamlPath, "v")), "etcd.yml");
    assert.deepEqual(warnings, []);
    assert.equal(givens.length, 1);
    const given = givens[0]!;
    assert.deepEqual([given.setting, given.flag, given.text], [named.name, named.flag, "v"]);
    const depth = yamlPath.split(".").length;
    assert.deepEqual(given.source, { kind: "file", style: "yaml", path: "etcd.yml", line: depth, key: yamlPath });
  }
});

test("scalars are read as written", () => {
  assert.deepEqual(
    textsOf(
      'name: 007\nproxy: off\ninitial-cluster-token: "x: y"\nquota-backend-bytes: 9223372036854775807\n' +
        "auto-compaction-retention: 1\nadvertise-client-urls: http://a:1,http://b:1\n",
    ),
    {
      name: "007",
      proxy: "off",
      "initial-cluster-token": "x: y",
      "quota-backend-bytes": "9223372036854775807",
      "auto-compaction-retention": "1",
      "advertise-client-urls": "http://a:1,http://b:1",
    },
  );
});

test("lists may be YAML lists", () => {
  assert.deepEqual(textsOf("log-outputs: [stderr, /var/log/x]\ncors:\n  - a\n  - b\n"), {
    "log-outputs": "stderr,/var/log/x",
    cors: "a,b",
  });
});

test("a bare number is nanoseconds for a duration and itself for everything else", () => {
  assert.deepEqual(textsOf("backend-batch-interval: 1000000\ngrpc-keepalive-timeout: 5s\nheartbeat-interval: 100"), {
    "backend-batch-interval": "1000000ns",
    "grpc-keepalive-timeout": "5s",
    "heartbeat-interval": "100",
  });
});

test("switches accept the words of YAML 1.1", () => {
  assert.deepEqual(textsOf("pre-vote: no\nenable-pprof: on\nenable-v2: False\n"), {
    "pre-vote": "false",
    "enable-pprof": "true",
    "enable-v2": "False",
  });
});

test("null and empty values are treated as unset", () => {
  assert.deepEqual(textsOf("discovery-proxy:\nname: null\nclient-transport-security:\n"), {});
});

test("a whole number may be written with an exponent or a point", () => {
  assert.deepEqual(textsOf("quota-backend-bytes: 8e9\nsnapshot-count: 1000.0\nname: 1.0\n"), {
    "quota-backend-bytes": "8000000000",
    "snapshot-count": "1000",
    name: "1.0",
  });
});

test("keys may be in capitals, as in upstream etcd", () => {
  assert.deepEqual(textsOf("Name: a\nCLIENT-TRANSPORT-SECURITY:\n  Auto-TLS: false\n"), {
    name: "a",
    "auto-tls": "false",
  });
});

test("tabs and the non-breaking spaces of web pages are spaces", () => {
  const text = "name:\u00a0a\nclient-transport-security:\n\tauto-tls: false\n\u00a0 cert-file:\tx\n";
  assert.deepEqual(textsOf(text), { name: "a", "auto-tls": "false", "cert-file": "x" });
});

test("an empty list of URLs is treated as unset", () => {
  assert.deepEqual(textsOf("listen-client-urls: ''\nadvertise-client-urls: \"\"\n"), {});
});

test("aliases and repeated keys are followed", () => {
  assert.deepEqual(textsOf("name: &n m1\ninitial-cluster-token: *n\n"), { name: "m1", "initial-cluster-token": "m1" });
  assert.equal(readYamlFile("name: a\nname: b\n", "f").givens.length, 2);
});

test("an unknown key causes a warning with its line and the nearest key", () => {
  const { warnings } = readYamlFile("name: a\npeer-transport-security:\n  cert-fiel: x\n", "f");
  assert.deepEqual(warnings, [
    {
      message: "unrecognized key in the configuration file",
      fields: { file: "f:3", key: "peer-transport-security.cert-fiel", nearest: "peer-transport-security.cert-file" },
    },
  ]);
  assert.equal(readYamlFile("frobnicate: {a: 1}", "f").warnings.length, 1);
});

test("anything but a map of settings is rejected with its line", () => {
  const cases: [string, RegExp][] = [
    ["name: a\nwal-dir: [x\nmetrics: basic\n", /f:3 \(YAML\)/],
    ["just words", /the file is not a map of settings/],
    ["- a\n- b\n", /the file is not a map of settings/],
    ["name: {a: b}", /name has a map or nested list as its value/],
    ["cors: [[a]]", /cors has a map or nested list as its value/],
    ["name: a\n---\nname: b\n", /cannot read the configuration file/],
    [`name: ${"[".repeat(20_000)}`, /cannot read the configuration file/],
  ];
  for (const [text, message] of cases) {
    assert.throws(
      () => readYamlFile(text, "f"),
      (error) => error instanceof ConfigError && message.test(error.message),
      text.slice(0, 40),
    );
  }
});

test("an empty file has no settings", () => {
  for (const text of ["", "# only a comment\n", "---\n"]) {
    assert.deepEqual(readYamlFile(text, "f"), { givens: [], warnings: [] });
  }
});

test("any text is read or rejected with a ConfigError", async () => {
  const known = fc.constantFrom(...settingByYamlPath.keys());
  const sign = fc.constantFrom(": ", "\n", "- ", "{", "}", "[", "]", "&a ", "*a", "? ", "|", "<<");
  const text = fc.array(fc.oneof(known, sign, fc.string())).map((words) => words.join(""));
  await fc.assert(
    fc.property(text, (given) => {
      try {
        readYamlFile(given, "f");
      } catch (error) {
        assert.ok(error instanceof ConfigError, String(error));
      }
    }),
    { numRuns: 500 },
  );
});

test("any tree of values is read or rejected with a ConfigError", async () => {
  const tree = fc.dictionary(fc.constantFrom(...settingByYamlPath.keys()), fc.jsonValue());
  await fc.assert(
    fc.property(tree, (value) => {
      try {
        readYamlFile(stringify(value), "f");
      } catch (error) {
        assert.ok(error instanceof ConfigError, String(error));
      }
    }),
  );
});

test("a syntax error near a password does not reveal it", () => {
  const values = [
    '"Sesame',
    "'Sesame",
    '"Sesame" Sesame',
    "[Sesame",
    "{Sesame",
    "@Sesame",
    "`Sesame",
    "*Sesame",
    "%Sesame",
    "Sesame: Sesame",
    "|x Sesame",
    "\tSesame: x",
    '"\\qSesame"',
    "\n  - Sesame\n  Sesame",
    "Sesame\n Sesame: b",
    "\n  Sesame\n Sesame: 1\n- Sesame",
  ];
  const files = values.flatMap((value) => [
    `discovery-config:\n  client:\n    auth:\n      password: ${value}\nname: m1\n`,
    `discovery-config: {client: {auth: {username: root, password: ${value}}}}\n`,
  ]);
  const mistakes = files.flatMap((file) => {
    try {
      readYamlFile(file, "f");
      return [];
    } catch (error) {
      return [(error as Error).message];
    }
  });
  assert.ok(mistakes.length > values.length);
  for (const mistake of mistakes) assert.doesNotMatch(mistake, /Sesame/);
});

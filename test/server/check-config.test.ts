// `etcd --check-config` as a program: what it prints, its exit code, and that nothing is left behind.
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { loopbackPlace } from "../support/cluster/member.ts";
import { ownCommand } from "../support/own-command.ts";
import { TestServer } from "../support/server.ts";
import { temporaryDirectory } from "../support/temporary-directory.ts";

const [program, ...own] = ownCommand("etcd");

function check(args: readonly string[], env: Readonly<Record<string, string>> = {}) {
  const result = spawnSync(program, [...own, ...args], { encoding: "utf8", env });
  return { exitCode: result.status, text: result.stdout, complaint: result.stderr };
}

const anyPort = ["--listen-peer-urls=http://127.0.0.1:0", "--listen-client-urls=http://127.0.0.1:0"];
const advertised = "--advertise-client-urls=http://localhost:2379";

test("valid settings exit with 0, and leave nothing behind", async (t) => {
  const path = await temporaryDirectory(t);
  const args = ["--check-config", ...anyPort, advertised, "--data-dir", join(path, "data")];
  const { exitCode, text, complaint } = check(args);
  assert.deepEqual({ exitCode, complaint }, { exitCode: 0, complaint: "" }, text);
  assert.match(text, /^Checking the settings of this command line and environment:\n/);
  assert.match(text, /\nA member can start with these settings\.\n$/);
  assert.deepEqual(readdirSync(path), []);
});

test("every error is reported with its source, also as JSON", async (t) => {
  const path = await temporaryDirectory(t);
  const file = join(path, "etcd.conf");
  writeFileSync(file, "ETCD_NAME=a\nETCD_HEARTBEAT_INTERVAL=often\nETCD_MAX_WALS=-1\n");
  const { exitCode, text } = check(["--check-config=json", "--config-file", file]);
  assert.equal(exitCode, 1);
  const { startable, findings } = JSON.parse(text) as {
    startable: boolean;
    findings: { severity: string; setting: string; from: string; allowed: string }[];
  };
  assert.equal(startable, false);
  assert.deepEqual(
    findings.map(({ severity, setting, from }) => [severity, setting, from]),
    [
      ["problem", "heartbeat-interval", `file ${file}:2 (ETCD_HEARTBEAT_INTERVAL)`],
      ["problem", "max-wals", `file ${file}:3 (ETCD_MAX_WALS)`],
    ],
  );
  const fromVariable = check(["--check-config"], { ETCD_ELECTION_TIMEOUT: "1" });
  assert.equal(fromVariable.exitCode, 1);
  assert.match(fromVariable.text, /from environment ETCD_ELECTION_TIMEOUT/);
});

test("a running member's own address and data directory are not reported as in use", async (t) => {
  const server = await TestServer.start("appliance");
  t.after(() => server.stop());
  const args = [`--listen-client-urls=http://${server.endpoint}`, advertised];
  const own = check(["--check-config", anyPort[0]!, ...args, "--data-dir", server.dataDir]);
  assert.equal(own.exitCode, 0, own.text);
  assert.match(own.text, /holds a member of the appliance, which is running/);
  const path = await temporaryDirectory(t);
  const other = check(["--check-config", anyPort[0]!, ...args, "--data-dir", join(path, "data")]);
  assert.equal(other.exitCode, 1);
  assert.match(other.text, /problem .*address already in use/);
});

test("a proxy is checked as a proxy: without peer listeners, quota or a new member", async (t) => {
  const path = await temporaryDirectory(t);
  const proxy = ["--proxy=on", "--proxy-endpoints=http://127.0.0.1:1", "--data-dir", path];
  const { exitCode, text } = check(["--check-config", ...anyPort, ...proxy]);
  assert.equal(exitCode, 0, text);
  assert.match(text, /\nA proxy can start with these settings\.\n$/);
  assert.doesNotMatch(text, /--listen-peer-urls|--quota-backend-bytes|a new member/);
});

test("settings with which a running member could not restart are rejected", async (t) => {
  const server = await TestServer.start("appliance");
  t.after(() => server.stop());
  const args = ["--check-config", ...anyPort, advertised, "--data-dir", server.dataDir];
  const moved = check([...args, "--wal-dir", await temporaryDirectory(t)]);
  assert.match(moved.text, /problem .*contains no WAL.*\n.*the WAL is in \S+member\/wal: unset --wal-dir/);
  const twice = ["client", "metrics"].map((kind) => `--listen-${kind}-urls=http://${server.endpoint}`);
  assert.match(check([...args, ...twice]).text, /problem +--listen-metrics-urls.*overlaps.*--listen-client-urls/);
});

test("the check and the start name both of two overlapping listen URLs", async (t) => {
  const { client } = await loopbackPlace();
  const urls = `--listen-client-urls=http://${client},http://0.0.0.0:${client.split(":")[1]}`;
  const args = [anyPort[0]!, urls, advertised, "--data-dir", await temporaryDirectory(t)];
  for (const text of [check(["--check-config", ...args]).text, check(args).complaint]) {
    assert.match(text, /listen on http:.*it overlaps with http:/);
  }
});

for (const [role, flags] of Object.entries({
  member: [],
  proxy: ["--proxy=on", "--proxy-endpoints=http://127.0.0.1:1"],
})) {
  test(`a ${role} does not start if it would ignore a setting that restricts access`, async (t) => {
    const path = await temporaryDirectory(t);
    const args = [...flags, ...anyPort, advertised, "--data-dir", join(path, "data")];
    const misspelt = { ETCD_TRUSTED_CA_FLIE: "/ca.crt" };
    const checked = check(["--check-config", ...args], misspelt);
    assert.equal(checked.exitCode, 1, checked.text);
    assert.match(checked.text, /problem .*--trusted-ca-file.*ETCD_TRUSTED_CA_FLIE/);
    assert.equal(check(args, misspelt).exitCode, 1);

    const file = join(path, "etcd.conf");
    writeFileSync(file, "export ETCD_TRUSTED_CA_FILE=/ca.crt\n");
    const { exitCode, complaint } = check(args, { SETTINGS_FILES: file });
    assert.equal(exitCode, 78);
    assert.match(complaint, /^Cannot start: .*etcd\.conf:1 .*remove the word export/);
    assert.deepEqual(readdirSync(path), ["etcd.conf"]);
  });
}

import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { type TestContext, test } from "node:test";
import { ownCommand } from "../../test/support/own-command.ts";
import { temporaryDirectory } from "../../test/support/temporary-directory.ts";
import { root } from "./identity.ts";

interface Start {
  readonly args?: readonly string[];
  readonly env?: NodeJS.ProcessEnv;
  readonly yaml?: string | Buffer;
}

async function expectUpstream(t: TestContext, expected: boolean, starts: readonly Start[]): Promise<void> {
  const cwd = await temporaryDirectory(t);
  const databases = ["up", "two words", "m1.etcd", "half", "both"].map((name) => `${name}/member/snap/db`);
  for (const path of [...databases, "half/REPLACING", "both/member/store/IN-USE", "own/member/store/IN-USE"]) {
    mkdirSync(dirname(join(cwd, path)), { recursive: true });
    writeFileSync(join(cwd, path), "");
  }
  for (const start of starts) {
    const { args = [], env = {}, yaml } = start;
    if (yaml !== undefined) writeFileSync(join(cwd, "conf"), yaml);
    const all = yaml === undefined ? args : [...args, "--config-file", "conf"];
    const { status, stderr } = spawnSync(join(root, "packaging/has-upstream-data"), [...ownCommand("etcd"), ...all], {
      cwd,
      env,
    });
    assert.deepEqual([status, `${stderr}`], [expected ? 0 : 1, ""], JSON.stringify(start));
  }
}

test("upstream runs on its data, however the settings name it", (t) =>
  expectUpstream(t, true, [
    { env: { ETCD_DATA_DIR: "up", ETCD_IMPORT_UPSTREAM_DATA: "false" } },
    { env: { ETCD_NAME: "m1", ETCD_DATA_DIR: "" } },
    { args: ["--wal-dir", "", "--pre-vote", "-data-dir", "two words"] },
    { args: ["--data-dir=own", "--data-dir=up"] },
    { args: ["--name=m1"] },
    { yaml: "data-dir: up", args: ["--data-dir=own"] },
    { yaml: "\uFEFFdata-dir : two words \r\n#data-dir: own\r\n" },
    { yaml: "data-dir: 'up' # or, data-dir: own\n" },
    { yaml: 'name: "m1"\ndata-dir:\ndiscovery-srv-name: x\n' },
    ...["data-dir:\n  up", "data-dir: >-\n  up", "data-dir: &a up", "data-dir: !!str up", "Data-Dir: up"].map(
      (yaml) => ({
        yaml,
      }),
    ),
    { yaml: "name: x\rdata-dir: up\r" },
    { yaml: Buffer.from("\uFEFFdata-dir: up\n", "utf16le") },
    // Upstream may accept a value that the appliance rejects.
    { env: { ETCD_DATA_DIR: "up", ETCD_LOG_LEVEL: "unusual" } },
    { yaml: '{"name":"x","data-dir":"up","wal-dir":""}' },
  ]));

test("the appliance runs on any other data, for an import, and for what is not a member", (t) => {
  const env = { ETCD_DATA_DIR: "up" };
  return expectUpstream(t, false, [
    {},
    ...["own", "half", "both", "missing"].map((directory) => ({ args: ["--data-dir", directory] })),
    { env, yaml: "data-dir: own" },
    { env: { ...env, ETCD_CONFIG_FILE: "missing" } },
    { env: { ...env, ETCD_IMPORT_UPSTREAM_DATA: "True" } },
    { env: { ...env, SETTINGS_FILES: "/etc/etcd/etcd.conf" } },
    { yaml: "data-dir: up\nimport-upstream-data: true\n" },
    ...["--import-upstream-data", "--check-config=json", "--version", "grpc-proxy"].map((arg) => ({
      env,
      args: [arg],
    })),
  ]);
});

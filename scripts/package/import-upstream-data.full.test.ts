// Tests the script that imports the data of upstream etcd, on machines with unusual settings.

import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { chmodSync, cpSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { SeededRandom } from "../../src/platform/base/testing/seeded-random.ts";
import { startOn } from "../../test/bin/etcdutl/etcdutl.ts";
import type { FoundHash } from "../../test/bin/etcdutl/filling.ts";
import { ownCommand } from "../../test/support/own-command.ts";
import { temporaryDirectory } from "../../test/support/temporary-directory.ts";
import { requireUpstream } from "../../test/support/upstream.ts";
import { launcher } from "../build/launcher.ts";
import { root } from "./identity.ts";

interface Machine {
  readonly dataDir: string;
  readonly walDir: string;
  run(): { readonly status: number | null; readonly output: string };
}

interface Upstream {
  readonly directory: string;
  readonly hash: FoundHash;
}

/** A stopped member with a separate WAL directory. */
async function upstream(t: TestContext): Promise<Upstream | undefined> {
  if (requireUpstream(t, "etcd") === undefined) return undefined;
  const directory = join(await temporaryDirectory(t), "upstream");
  const [data, wal] = [join(directory, "data"), join(directory, "wal")];
  const { server, client } = await startOn(t, "upstream", data, ["--wal-dir", wal]);
  await client.fill(new SeededRandom(21), { keys: 100, leases: [7n] });
  const hash = await client.hash();
  await server.stop();
  return { directory, hash };
}

function put(path: string, text: string): void {
  writeFileSync(path, text);
  chmodSync(path, 0o755);
}

/** A copy of that member, and a stand-in for systemctl whose unit reads the settings from a directory. */
function machineOf({ directory }: Upstream, place: string, conf: (at: Paths) => string): Machine {
  const at = { dataDir: join(place, "data"), walDir: join(place, "wal") };
  cpSync(directory, place, { recursive: true });
  // Present if the WAL is on its own disk.
  mkdirSync(join(at.walDir, "lost+found"));
  const [etcdConf, defaults, bin] = ["etcd.conf", "default", "bin"].map((name) => join(place, name));
  writeFileSync(etcdConf!, "ETCD_NAME=default\n");
  writeFileSync(defaults!, conf(at));
  mkdirSync(bin!);
  put(join(bin!, "etcdctl"), `#!/bin/sh\nexec "${ownCommand("etcdctl").join('" "')}" "$@"\n`);
  put(join(bin!, "etcd"), launcher("etcd", "/usr/lib/etcd"));
  const unit = [
    `ExecStart={ argv[]=${bin}/etcd $DAEMON_ARGS ; ignore_errors=no }`,
    `WorkingDirectory=${place}`,
    ...[etcdConf, defaults].map((path) => `EnvironmentFiles=${path} (ignore_errors=yes)`),
  ];
  put(join(bin!, "systemctl"), `#!/bin/sh\necho '${unit.join("\n")}'\n`);
  const script = join(place, "import-upstream-data");
  const text = readFileSync(join(root, "packaging/import-upstream-data"), "utf8");
  put(script, text.replaceAll("/usr/bin/", `${bin}/`));
  return {
    ...at,
    run() {
      const env = { ...process.env, PATH: `${bin}:${process.env.PATH}` };
      const { status, stdout, stderr } = spawnSync(script, { encoding: "utf8", env });
      return { status, output: stdout + stderr };
    },
  };
}

type Paths = Pick<Machine, "dataDir" | "walDir">;
const isKept = (name: string): boolean => /official-\d{4}-\d\d-\d\dT\d{6}Z$/.test(name);

async function assertImported(t: TestContext, { dataDir, walDir }: Machine, hash: FoundHash) {
  const { client, server } = await startOn(t, "appliance", dataDir, ["--wal-dir", walDir]);
  assert.deepEqual(await client.hash(), hash);
  assert.deepEqual(await client.leases(), ["7"]);
  await server.stop();
}

test("data and WAL directories are found through flags and variables, and both originals are kept", async (t) => {
  const theirs = await upstream(t);
  if (theirs === undefined) return;
  const place = await temporaryDirectory(t);
  const settings: readonly ((at: Paths) => string)[] = [
    ({ dataDir, walDir }) =>
      `ETCD_DATA_DIR=/nowhere\nETCD_WAL_DIR="${walDir}/"\nDAEMON_ARGS="--name default --data-dir ${dataDir}"\n`,
    ({ dataDir, walDir }) => `ETCD_DATA_DIR='${dataDir}'\nDAEMON_ARGS='-wal-dir=/nowhere --wal-dir=${walDir}'\n`,
    ({ walDir }) => `ETCD_DATA_DIR = "data" \r\nETCD_WAL_DIR=${walDir}\r\n`,
  ];
  for (const [n, conf] of settings.entries()) {
    const machine = machineOf(theirs, join(place, `${n}`), conf);
    const { status, output } = machine.run();
    assert.equal(status, 0, output);
    assert.match(output, /the original is kept at \S+ and \S+\n/);
    const member = readdirSync(machine.dataDir).filter(isKept);
    const log = readdirSync(machine.walDir).filter(isKept);
    assert.deepEqual([member[0], member.length], [`member.${log[0]}`, 1]);
    assert.ok(readdirSync(join(machine.walDir, log[0]!)).some((name) => name.endsWith(".wal")));
    assert.match(machine.run().output, /contains no upstream etcd data: nothing to do/);
    await assertImported(t, machine, theirs.hash);
    assert.ok(readdirSync(machine.walDir).includes("lost+found"));
  }
});

test("data are not changed if the settings are unclear", async (t) => {
  const theirs = await upstream(t);
  if (theirs === undefined) return;
  const place = await temporaryDirectory(t);
  const cases: readonly (readonly [(at: Paths) => string, RegExp])[] = [
    [() => `DAEMON_ARGS="--config-file /etc/etcd.yml"\n`, /cannot read the configuration file/],
    [() => "data-dir: data\n", /has YAML/],
    [
      ({ dataDir }) => `ETCD_DATA_DIR=${dataDir}\nETCD_WAL_DIR=${dataDir}/nowhere\n`,
      /cannot import .*, which is unchanged/,
    ],
  ];
  for (const [n, [conf, reason]] of cases.entries()) {
    const machine = machineOf(theirs, join(place, `${n}`), conf);
    assert.match(machine.run().output, reason);
    assert.deepEqual(
      readdirSync(machine.dataDir).filter((name) => name !== ".lock"),
      ["member"],
    );
  }
});

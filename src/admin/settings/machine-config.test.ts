import assert from "node:assert/strict";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { parseServiceUnit } from "../../platform/config/index.ts";
import { MachineConfig } from "./machine-config.ts";

/** The unit reads the first two files. DIR in the command stands for their directory. */
async function setUp(
  t: TestContext,
  texts: string[],
  command = "/usr/bin/etcd $DAEMON_ARGS",
  properties: string[] = [],
) {
  const directory = mkdtempSync(join(tmpdir(), "etcd-config-"));
  t.after(() => rmSync(directory, { recursive: true }));
  const paths = texts.map((_, at) => join(directory, `${at}`));
  for (const [at, path] of paths.entries()) writeFileSync(path, texts[at]!);
  const unit = parseServiceUnit([
    `ExecStart={ path=/bin/x ; argv[]=${command.replace("DIR", directory)} ; ignore_errors=no ; pid=0 }`,
    'Environment=ETCD_NAME=host "ETCD_DATA_DIR=/two words"',
    ...properties.map((line) => line.replace("DIR", directory)),
    ...paths.slice(0, 2).map((path) => `EnvironmentFiles=${path} (ignore_errors=yes)`),
  ]);
  const config = await MachineConfig.read(paths[0]!, unit);
  return { config, directory, paths, read: () => paths.map((path) => readFileSync(path, "utf8")) };
}

const changes = new Map([
  ["ETCD_NAME", "new"],
  ["ETCD_MAX_WALS", "9"],
]);
const changed = "ETCD_NAME=new\nETCD_MAX_WALS=9\n";

test("the unit, its files and its flags all count, and an empty assignment cancels an earlier one", async (t) => {
  const command = '/bin/bash -c GOMAXPROCS=$(nproc) /usr/bin/etcd --max-wals="$N" $MORE >>/log 2>&1';
  const { config } = await setUp(
    t,
    ["N=7\nETCD_MAX_TXN_OPS=1\n", 'MORE="--log-level warn"\nETCD_MAX_TXN_OPS=\n'],
    command,
  );
  const { name, dataDir, maxWals, logLevel, maxTxnOps } = (await config.resolve()).resolution!.settings;
  assert.deepEqual([name, dataDir, maxWals, logLevel, maxTxnOps], ["host", "/two words", 7, "warn", 128]);
});

test("all changes go to the file that takes effect, and can be reverted", async (t) => {
  const cases: [string[], string[], string?][] = [
    [
      ["#\n", "ETCD_NAME=old\n"],
      ["#\n", changed],
    ],
    [["ETCD_NAME=old\n", "#\n"], [changed, "#\n"], "/usr/bin/etcd --name $ETCD_NAME"],
    [
      ["ETCD_MAX_WALS=1\n", "ETCD_NAME=\n"],
      ["ETCD_MAX_WALS=9\n", changed],
    ],
    [["#\n", "#\n", "ETCD_NAME=old\n"], ["#\n", "#\n", changed], "/usr/bin/etcd --config-file DIR/2"],
  ];
  for (const [before, after, command] of cases) {
    const { config, read } = await setUp(t, before, command);
    const edited = await config.edit(changes);
    await edited.write();
    assert.deepEqual(read(), after);
    await edited.revert();
    assert.deepEqual(read(), before);
  }
});

test("a change that would have no effect is refused", async (t) => {
  const cases: [string[], string | undefined, RegExp][] = [
    [["#\n", "DAEMON_ARGS=--name=old\n"], undefined, /ETCD_NAME: etcd gets it from flag --name/],
    [["NAME=old\n"], "/usr/bin/etcd --name $NAME", /from flag --name/],
    [["#\n", "#\n", "name: old\n"], "/usr/bin/etcd --config-file DIR/2", /from file .*2:1 \(name\)/],
    [["#\n"], "/usr/local/bin/start-etcd.sh", /a script computes them/],
    [["#\n"], "/bin/sh -c /usr/bin/etcd --name $(hostname)", /a script computes them/],
    [["#\n"], "/bin/sh -c . /etc/other; exec etcd", /a script computes them/],
  ];
  for (const [texts, command, message] of cases)
    await assert.rejects((await setUp(t, texts, command)).config.edit(changes), message);
  const { config } = await setUp(t, ["#\n", "ETCD_NAME=old\n"]);
  await assert.rejects(async () => config.replace(changed), /describes a member or proxy, and overrides/);
});

test("defaults leave a file alone that only tunes the member", async (t) => {
  const { config, read } = await setUp(t, ["ETCD_NAME=old\n", "ETCD_MAX_WALS=1\n"]);
  await (await config.edit(changes, { keepsOverrides: true })).write();
  assert.deepEqual(read(), [changed, "ETCD_MAX_WALS=1\n"]);
});

test("an edit that the operator has made meanwhile is neither overwritten nor reverted", async (t) => {
  const { config, paths, read } = await setUp(t, ["ETCD_NAME=old\n"]);
  const edited = await config.edit(changes);
  writeFileSync(paths[0]!, "ETCD_NAME=mine\n");
  await assert.rejects(edited.write(), /has changed meanwhile/);
  await edited.revert();
  assert.deepEqual(read(), ["ETCD_NAME=mine\n"]);
});

test("wildcards, UnsetEnvironment= and the working directory apply as in systemd", async (t) => {
  const texts = ["ETCD_MAX_WALS=1\n", "ETCD_CONFIG_FILE=3\n", "ETCD_WAL_DIR=wal\n", "data-dir: data\n"];
  const { config, directory } = await setUp(t, texts, undefined, [
    "EnvironmentFiles=DIR/[2x] (ignore_errors=no)",
    "UnsetEnvironment=ETCD_MAX_WALS ETCD_NAME=other",
    "WorkingDirectory=!DIR",
  ]);
  const { name, dataDir, walDir, maxWals } = (await config.resolve()).resolution!.settings;
  assert.deepEqual([name, dataDir, walDir, maxWals], ["host", `${directory}/data`, `${directory}/wal`, 5]);
});

test("a source that is unreadable or required is not taken as empty", async (t) => {
  const { config, directory } = await setUp(t, ["#\n"], undefined, [
    "EnvironmentFiles=DIR (ignore_errors=yes)",
    "EnvironmentFiles=DIR/gone (ignore_errors=no)",
    "Environment=[unprintable]",
  ]);
  assert.deepEqual(
    config.unreadable.map(({ path }) => path),
    ["Environment=", directory],
  );
  assert.deepEqual(config.missing, [`${directory}/gone`]);
  assert.throws(() => config.requireReadable(), /cannot read/);
});

test("the values that systemd 239 does not print come from D-Bus", async (t) => {
  const { directory } = await setUp(t, ["#\n"]);
  const outputs = {
    systemctl: "ExecStart={ argv[]=/usr/bin/etcd ; ignore_errors=no }\nEnvironment=ETCD_NAME=m1 [unprintable]",
    busctl: String.raw`as 2 "ETCD_NAME=m1" "ETCD_DATA_DIR=/a \"b\" \303\244"`,
  };
  for (const [name, text] of Object.entries(outputs)) {
    writeFileSync(join(directory, name), `#!/bin/sh\nprintf '%s\\n' '${text}'`, { mode: 0o755 });
  }
  t.mock.property(process, "env", { PATH: directory });
  const config = await MachineConfig.read("/etc/etcd/etcd.conf");
  assert.equal((await config.resolve()).resolution!.settings.dataDir, '/a "b" ä');
  assert.deepEqual(config.unreadable, []);
});

test("arguments that are empty or have spaces come from D-Bus, or else from systemd's dump", async (t) => {
  const quoted = '"/usr/bin/etcd" "--wal-dir" "" "--data-dir" "/a b"';
  const sources = {
    busctl: `a(sasbttttuii) 1 "/usr/bin/etcd" 5 ${quoted} false 0 0 0 0 0 0 0`,
    "systemd-analyze": `\tCommand Line: /bin/prepare\n\tCommand Line: ${quoted}`,
  };
  const systemctl = "ExecStart={ argv[]=/usr/bin/etcd --wal-dir  --data-dir /a b ; ignore_errors=no }";
  t.mock.property(process, "env", {});
  for (const [source, output] of Object.entries(sources)) {
    const { directory } = await setUp(t, ["#\n"]);
    for (const [name, text] of Object.entries({ systemctl, [source]: output })) {
      writeFileSync(join(directory, name), `#!/bin/sh\nprintf '%s\\n' '${text}'`, { mode: 0o755 });
    }
    process.env.PATH = directory;
    const { argv } = (await MachineConfig.read("/etc/etcd/etcd.conf")).service;
    assert.deepEqual(argv, ["--wal-dir", "", "--data-dir", "/a b"]);
  }
});

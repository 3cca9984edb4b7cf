import assert from "node:assert/strict";
import { test } from "node:test";
import { reservePort } from "../../platform/base/testing/reserve-port.ts";
import { type Command, commandPath } from "../../platform/cli/index.ts";
import { fakeIo } from "../../platform/cli/testing/fake-io.ts";
import { etcdctl, runEtcdctl } from "./commands.ts";

function pathsBelow(path: readonly Command[]): (readonly Command[])[] {
  const below = path.at(-1)!.commands ?? [];
  return [path, ...below.flatMap((command) => pathsBelow([...path, command]))];
}

const paths = pathsBelow([etcdctl]);

test("every command of the table can be loaded, and every group has commands", async () => {
  for (const path of paths) {
    const { load, commands = [] } = path.at(-1)!;
    if (load === undefined) assert.ok(commands.length > 0, commandPath(path));
    else assert.equal(typeof (await load()), "function", commandPath(path));
  }
});

test("no command has duplicate flags or letters", () => {
  for (const path of paths) {
    const inherited = path.slice(0, -1).flatMap(({ sharedFlags = [] }) => sharedFlags);
    const { flags: own = [], sharedFlags = [] } = path.at(-1)!;
    const all = [...inherited, ...own, ...sharedFlags];
    const spellings = all.flatMap(({ name, short }) => (short === undefined ? [name] : [name, short]));
    assert.equal(new Set(spellings).size, spellings.length, commandPath(path));
  }
});

interface Given {
  readonly env?: Readonly<Record<string, string>>;
  readonly stdin?: string;
}

async function run(argv: readonly string[], given: Given = {}) {
  const io = fakeIo(given);
  const exit = await runEtcdctl(argv, io);
  return { exit, stdout: io.stdoutText, stderr: io.stderrText };
}

/** A port without a listener. */
async function closedEndpoint(): Promise<string> {
  return `127.0.0.1:${await reservePort()}`;
}

test("a variable sets its flag", async () => {
  const env = { ETCDCTL_WRITE_OUT: "nonsense" };
  const { exit, stderr } = await run(["get", "a"], { env });
  assert.equal(stderr, "Error: unsupported output format\n");
  assert.equal(exit, 4);
});

test("setting both a variable and its flag is a fatal error", async () => {
  const env = { ETCDCTL_WRITE_OUT: "json" };
  const { exit, stderr } = await run(["get", "a", "-w", "json"], { env });
  assert.equal(JSON.parse(stderr).level, "fatal");
  assert.equal(JSON.parse(stderr)["environment-variable"], "ETCDCTL_WRITE_OUT");
  assert.equal(exit, 1);
});

test("unknown variables and invalid values cause warnings", async () => {
  const env = {
    ETCDCTL_NONSENSE: "1",
    ETCDCTL_HEX: "maybe",
    ETCDCTL_ENDPOINTS: await closedEndpoint(),
    ETCDCTL_COMMAND_TIMEOUT: "50ms",
  };
  const { exit, stderr } = await run(["get", "a"], { env });
  const lines = stderr.trimEnd().split("\n");
  const logs = lines.slice(0, -1).map((line) => JSON.parse(line));
  assert.deepEqual(
    logs.slice(0, 2).map((log) => log["environment-variable"]),
    ["ETCDCTL_HEX", "ETCDCTL_NONSENSE=1"],
  );
  assert.equal(lines.at(-1), "Error: context deadline exceeded");
  assert.equal(exit, 1);
});

test("only version 3 of the API is supported", async () => {
  for (const version of ["2", "5"]) {
    const { exit, stderr } = await run(["version"], { env: { ETCDCTL_API: version } });
    assert.match(stderr, /API version/);
    assert.equal(exit, 1);
  }
  assert.equal((await run(["version"], { env: { ETCDCTL_API: "3" } })).exit, 0);
});

test("certificate files must exist", async () => {
  const { exit, stderr } = await run(["get", "a", "--cacert=/nowhere/ca.pem"]);
  assert.equal(stderr, "Error: open /nowhere/ca.pem: no such file or directory\n");
  assert.equal(exit, 128);
  assert.equal((await run(["get", "a", "--key="])).exit, 128);
});

test("a password is prompted for, even without a terminal", async () => {
  const endpoints = await closedEndpoint();
  const argv = ["get", "a", "--user=root", "--endpoints", endpoints, "--command-timeout=50ms"];
  const { stdout, exit } = await run(argv, { stdin: "secret\n" });
  assert.equal(stdout, "Password: \n");
  assert.equal(exit, 2);
});

test("unsupported migrate options are rejected", async () => {
  const alone = await run(["migrate"]);
  assert.match(alone.stderr, /^Error: migrate needs --data-dir, /);
  const transforming = await run(["migrate", "--data-dir=/d", "--transformer=/t"]);
  assert.match(transforming.stderr, /^Error: --transformer is not supported: /);
  assert.deepEqual([alone.stdout, transforming.stdout], ["", ""]);
});

test("etcdctl defrag names the tool for a stopped member", async () => {
  assert.match((await run(["defrag", "--data-dir=/d"])).stderr, /etcdutl defrag --data-dir \/d/);
});

test("completion supports four shells", async () => {
  for (const shell of ["bash", "zsh", "fish", "powershell"]) {
    const { exit, stdout } = await run(["completion", shell]);
    assert.match(stdout, /keep-alive/);
    assert.equal(exit, 0);
  }
  assert.equal((await run(["completion", "nonsense"])).exit, 1);
});

test("a mirror with invalid limits or prefixes is rejected", async () => {
  const endless = await run(["make-mirror", "--max-txn-ops=0", "127.0.0.1:1"]);
  assert.deepEqual(endless, { exit: 128, stdout: "", stderr: "Error: --max-txn-ops must be at least 1\n" });
  const both = ["--dest-prefix", "x", "--no-dest-prefix"];
  const { exit, stderr } = await run(["make-mirror", ...both, "127.0.0.1:1"]);
  assert.match(stderr, /^Error: `--dest-prefix` and `--no-dest-prefix` cannot be set at the same/);
  assert.equal(exit, 128);
});

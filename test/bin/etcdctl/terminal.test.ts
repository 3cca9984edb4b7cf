// Both etcdctl at a real terminal: their prompts, hidden passwords, and the state in which they leave the terminal.
import assert from "node:assert/strict";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { runCommand } from "../../support/command.ts";
import { type ServerKind, TestServer } from "../../support/server.ts";
import { temporaryDirectory } from "../../support/temporary-directory.ts";
import { Terminal, type TerminalEnd } from "../../support/terminal.ts";
import { requireUpstream } from "../../support/upstream.ts";
import { EtcdctlSession, etcdctlOf, etcdctlProgramOf } from "./session.ts";
import { scenariosByTier } from "./steps.ts";

const interrupt = "\u0003";

function etcdctlAt(tool: ServerKind, { endpoint }: TestServer, args: readonly string[]): Terminal {
  const [program, ...own] = etcdctlProgramOf[tool];
  const env = { ETCDCTL_API: "3", ETCDCTL_ENDPOINTS: endpoint };
  return new Terminal(program, [...own, ...args], { env });
}

/** One step: wait until the screen shows this, then type these keys. */
interface Move {
  readonly shown: RegExp;
  readonly keys: string;
  readonly isHidden?: boolean;
}

interface Scene {
  readonly name: string;
  readonly before?: readonly string[];
  readonly command: string;
  readonly moves: readonly Move[];
  readonly after?: readonly string[];
}

const asked = (shown: RegExp, keys: string): Move => ({ shown, keys, isHidden: true });
const withRoot = ["user add root:secret", "user grant-role root root", "auth enable", "put a 1 --user=root:secret"];

const scenes: readonly Scene[] = [
  {
    name: "the prompt for a password does not show it",
    before: withRoot,
    command: "get a --user root",
    moves: [asked(/Password: /, "secret\n")],
  },
  {
    name: "typed keys can be deleted",
    before: withRoot,
    command: "get a --user root",
    moves: [asked(/Password: /, "secrex\u007ft\n")],
  },
  {
    name: "a wrong password is refused",
    before: withRoot,
    command: "get a --user root",
    moves: [asked(/Password: /, "wrong\n")],
  },
  {
    name: "a watch prompts for the password too",
    before: withRoot,
    command: "watch a --rev=1 --user root -- sh -c 'exit 3'",
    moves: [asked(/Password: /, "secret\n")],
  },
  {
    name: "a new password is prompted for twice",
    command: "user add somebody",
    moves: [
      asked(/Password of somebody: /, "new\n"),
      asked(/Type password of somebody again for confirmation: /, "new\n"),
    ],
    after: ["user list"],
  },
  {
    name: "the two passwords must be equal",
    before: ["user add somebody:old"],
    command: "user passwd somebody",
    moves: [
      asked(/Password of somebody: /, "new\n"),
      asked(/Type password of somebody again for confirmation: /, "other\n"),
    ],
  },
  {
    name: "a password is changed",
    before: ["user add somebody:old"],
    command: "user passwd somebody",
    moves: [
      asked(/Password of somebody: /, "new\n"),
      asked(/Type password of somebody again for confirmation: /, "new\n"),
    ],
  },
  {
    name: "a transaction is prompted for part by part",
    before: ["put a 1"],
    command: "txn -i",
    moves: [
      { shown: /compares:\s+$/, keys: 'val("a") = "1"\n' },
      { shown: /"1"\s+$/, keys: "\n" },
      { shown: /success requests \(get, put, del\):\s+$/, keys: "put b 2\n" },
      { shown: /put b 2\s+$/, keys: "get a\n" },
      { shown: /get a\s+$/, keys: "\n" },
      { shown: /failure requests \(get, put, del\):\s+$/, keys: "\n" },
    ],
    after: ["get b"],
  },
  {
    name: "an empty password counts as none",
    before: withRoot,
    command: "get a --user root",
    moves: [asked(/Password: /, "\n")],
  },
  {
    name: "watches are prompted for line by line, until the program is interrupted",
    before: ["put a 1", "put b/1 x", "put b/2 y"],
    command: "watch -i",
    moves: [
      { shown: /^$/, keys: "watch a --rev=1\n" },
      { shown: /a\s+1\s+$/, keys: "watch b/ --prefix --rev=1\n" },
      { shown: /b\/2\s+y\s+$/, keys: "nonsense\n" },
      { shown: /Invalid command/, keys: "progress\n" },
      { shown: /progress notify: 4\s+progress notify: 4\s+$/, keys: interrupt },
    ],
  },
];

function wordsOf(command: string): string[] {
  return [...command.matchAll(/'([^']*)'|(\S+)/g)].map((match) => match[1] ?? match[2]!);
}

async function play(tool: ServerKind, server: TestServer, scene: Scene): Promise<TerminalEnd> {
  const session = new EtcdctlSession(server, etcdctlOf[tool]);
  for (const step of scene.before ?? []) {
    assert.doesNotMatch(await session.run(step), /\(unexpected\)/);
  }
  const terminal = etcdctlAt(tool, server, wordsOf(scene.command));
  for (const { shown, keys, isHidden = false } of scene.moves) {
    await terminal.until(shown);
    if (isHidden) terminal.typeHidden(keys);
    else terminal.type(keys);
  }
  const end = await terminal.end();
  const after: string[] = [];
  for (const step of scene.after ?? []) after.push(await session.run(step));
  return { ...end, screen: `${withoutLogs(end.screen)}${after.join("")}` };
}

function withoutLogs(screen: string): string {
  return screen.replace(/^\{"level".*\n/gm, "");
}

async function onOwnServer(t: TestContext, tool: ServerKind, scene: Scene): Promise<TerminalEnd> {
  const server = await TestServer.start("upstream");
  t.after(() => server.stop());
  return play(tool, server, scene);
}

const selected = scenariosByTier(scenes, [
  "the prompt for a password does not show it",
  "a new password is prompted for twice",
  "a transaction is prompted for part by part",
]);

for (const scene of selected) {
  test(`both etcdctl at a terminal: ${scene.name}`, async (t) => {
    for (const name of ["python3", "etcd", "etcdctl"] as const) {
      if (requireUpstream(t, name) === undefined) return;
    }
    const [upstream, appliance] = await Promise.all([
      onOwnServer(t, "upstream", scene),
      onOwnServer(t, "appliance", scene),
    ]);
    assert.deepEqual(appliance, upstream);
    assert.ok(appliance.isShowing, "the terminal shows again what is typed");
    assert.doesNotMatch(appliance.screen, /secret|secrex|wrong|new\n|other/);
  });
}

test("a password that is typed right after the prompt is not shown", async (t) => {
  for (const name of ["python3", "etcd", "etcdctl"] as const) {
    if (requireUpstream(t, name) === undefined) return;
  }
  const move = { shown: /Password: /, keys: "secret\n" };
  const scene = { name: "", before: withRoot, command: "get a --user root", moves: [move] };
  const { screen, exit } = await onOwnServer(t, "appliance", scene);
  assert.deepEqual({ screen, exit }, { screen: "Password: \na\n1\n", exit: 0 });
});

test("a password prompt can be interrupted, with the usual exit code", async (t) => {
  for (const name of ["python3", "etcd", "etcdctl"] as const) {
    if (requireUpstream(t, name) === undefined) return;
  }
  const moves = [asked(/Password: /, interrupt)];
  const end = await onOwnServer(t, "appliance", { name: "", command: "get a --user root", moves });
  assert.deepEqual(end, { screen: "Password: \n", isShowing: true, exit: 130 });
});

/** Progress is drawn over earlier output. */
const redrawn = "\r\u001b[K";

test("a snapshot shows its progress only on a terminal", async (t) => {
  if (requireUpstream(t, "python3") === undefined) return;
  const server = await TestServer.start("appliance");
  t.after(() => server.stop());
  const directory = await temporaryDirectory(t);
  const args = ["snapshot", "save"];
  const { screen, exit } = await etcdctlAt("appliance", server, [...args, join(directory, "one")]).end();
  assert.equal(exit, 0, screen);
  const [, progress, rest] = screen.split(redrawn);
  assert.match(progress!, /^[\d.]+ [kM]?B of [\d.]+ [kM]?B, [\d.]+ [kMG]?B\/s$/);
  assert.ok(rest!.endsWith(`Snapshot saved at ${join(directory, "one")}\n`), screen);
  const [program, ...own] = etcdctlProgramOf.appliance;
  const env = { ETCDCTL_ENDPOINTS: server.endpoint };
  const piped = await runCommand(program, [...own, ...args, join(directory, "two")], { env });
  assert.equal(piped.stdout, `Snapshot saved at ${join(directory, "two")}\n`);
  for (const line of piped.stderr.trimEnd().split("\n")) assert.equal(JSON.parse(line).level, "info");
});

test("the output of a command removes its progress line", async (t) => {
  if (requireUpstream(t, "python3") === undefined) return;
  const server = await TestServer.start("appliance");
  t.after(() => server.stop());
  const session = new EtcdctlSession(server, etcdctlOf.appliance);
  await session.run("put a/b 1");
  const { screen } = await etcdctlAt("appliance", server, ["tree"]).end();
  assert.deepEqual(screen.split(redrawn), ["", "0 keys", "a/\n  b\n"]);
});

test("a load check shows its progress on a terminal, and cleans up if it is interrupted", async (t) => {
  if (requireUpstream(t, "python3") === undefined) return;
  const server = await TestServer.start("appliance");
  t.after(() => server.stop());
  const terminal = etcdctlAt("appliance", server, ["check", "perf", "--load=s"]);
  await terminal.until(/\d+ of 60 seconds, \d+ writes/);
  terminal.type(interrupt);
  const { screen } = await terminal.end();
  const [before, progress] = screen.split(redrawn);
  assert.equal(before, "");
  assert.match(progress!, /^\d+ of 60 seconds, \d+ writes/);
  assert.match(screen.split(redrawn).at(-1)!, /^(PASS|FAIL|Slowest|Stddev)[\s\S]*\n(PASS|FAIL)\n$/);
  const session = new EtcdctlSession(server, etcdctlOf.appliance);
  assert.equal(await session.run("get '' --prefix --keys-only"), "$ etcdctl get '' --prefix --keys-only\nexit 0\n");
});

test("control characters in stored text are escaped on a terminal, and unchanged in a pipe", async (t) => {
  if (requireUpstream(t, "python3") === undefined) return;
  const server = await TestServer.start("appliance");
  t.after(() => server.stop());
  const [program, ...own] = etcdctlProgramOf.appliance;
  const pipe = (args: readonly string[]) =>
    runCommand(program, [...own, ...args], { env: { ETCDCTL_ENDPOINTS: server.endpoint } });
  const text = "a\u001b[2J\r";
  await pipe(["put", "k", text]);
  await pipe(["user", "add", text, "--no-password"]);
  await pipe(["role", "add", "r"]);
  await pipe(["role", "grant-permission", "r", "read", text]);
  for (const command of ["get k", "user list", "role get r"]) {
    const { screen } = await etcdctlAt("appliance", server, command.split(" ")).end();
    const { stdout } = await pipe(command.split(" "));
    assert.ok(stdout.includes(text), stdout);
    assert.equal(screen, stdout.replace(text, "a\\x1b[2J\\x0d"));
  }
  const { screen } = await etcdctlAt("appliance", server, ["role", "grant-permission", "r", text, "k"]).end();
  assert.equal(screen, "Error: invalid permission type: a\\x1b[2J\\x0d\n");
});

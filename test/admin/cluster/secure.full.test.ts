// The life cycle of a cluster with TLS and users, under load: it grows, restarts, moves, and loses members. Each
// command is killed after every durable change, and run again: see cluster-command.ts.
import assert from "node:assert/strict";
import { existsSync, renameSync, rmSync } from "node:fs";
import { dirname, join } from "node:path";
import { after, before, type TestContext, test } from "node:test";
import { eventually } from "../../support/cluster/eventually.ts";
import { Load } from "../../support/cluster/load.ts";
import type { ClusterMember } from "../../support/cluster/member.ts";
import { Operator } from "./cluster-command.ts";
import { Machines, type Teardown } from "./machines.ts";
import { restartCommand } from "./restart-command.ts";

const hangTimeout = { withinMs: 100_000 };

const ends: (() => unknown)[] = [];
const file: Teardown = { after: (end) => ends.push(end) };
after(async () => {
  for (const end of ends.toReversed()) await end();
});

let machines: Machines;
/** With the certificate of root. */
let operator: Operator;
let restarting: string[];

const dataDir = (name: string) => join(machines.directory, name, "data");
const place = (name: string) => ["--file", machines.fileOf(name), "--data-dir", dataDir(name)];
const files = () => ["--file", machines.fileOf("m1"), "--out", machines.directory];

function tlsOfRoot() {
  const directory = join(dirname(machines.fileOf("m1")), "ca/clients/root");
  const [caFile, cert, key] = ["ca.crt", "root.crt", "root.key"].map((name) => join(directory, name));
  return { caFile: caFile!, cert: cert!, key: key! };
}

/** What the operator does on another machine, with the file that the command writes for it. */
async function setUp(t: TestContext, name: string, how?: "without interruptions"): Promise<void> {
  const path = join(machines.directory, `${name}.join`);
  await eventually(`the file for ${name} is written`, async () => existsSync(path), hangTimeout);
  const received = `${path}.received`;
  renameSync(path, received);
  const init = ["init", "--yes", "--from", received, ...place(name)];
  const operator = new Operator(t, {});
  if (how === undefined) {
    const { changes } = await operator.throughInterruptions(init);
    t.diagnostic(`init --from: interrupted after ${changes.length} changes`);
  } else {
    const { exit, stderr } = await operator.run(...init);
    assert.equal(exit, 0, stderr);
  }
  rmSync(received);
}

/** With writers, whose acknowledged writes must all be there. */
async function underLoad(t: TestContext, work: () => Promise<void>): Promise<void> {
  await machines.ready();
  const load = await Load.start(machines, { clients: 2, watchers: 1, lease: false });
  await load.goesOn();
  await work();
  await machines.ready();
  await load.goesOn();
  const { writes } = await load.finish();
  t.diagnostic(`${writes} writes`);
}

async function ended(t: TestContext, ...args: Parameters<Operator["throughInterruptions"]>) {
  const { changes, stdout } = await operator.throughInterruptions(...args);
  t.diagnostic(`interrupted after ${changes.length} changes`);
  return stdout;
}

before(async () => {
  machines = await Machines.open(file);
  const command = await restartCommand(file, (name) => machines.restart(name));
  restarting = ["--restart-command", command, "--yes"];
  const tls = tlsOfRoot();
  const env = { ETCDCTL_CACERT: tls.caFile, ETCDCTL_CERT: tls.cert, ETCDCTL_KEY: tls.key };
  const endpoints = ["m1", "m2", "m3"].map((name) => `https://${machines.endpointOf(name)}`);
  operator = new Operator(file, { ...env, ETCDCTL_ENDPOINTS: endpoints.join() });
  const alone = ["--tls", "--cluster", `m1=${machines.hosts[0]}`, "--name", "m1"];
  const init = ["init", ...alone, ...machines.ports, ...place("m1")];
  const made = await new Operator(file, {}).run(...init);
  assert.equal(made.exit, 0, made.stderr);
  const issued = await new Operator(file, {}).run("certs", "issue", "client", "root", "--file", machines.fileOf("m1"));
  assert.equal(issued.exit, 0, issued.stderr);
  (await machines.add("m1", { tls })).start();
  await machines.ready();
  for (const command of [
    ["user", "add", "root", "--no-password"],
    ["user", "grant-role", "root", "root"],
    ["auth", "enable"],
  ]) {
    const { exit, stderr } = await operator.run(...command);
    assert.equal(exit, 0, stderr);
  }
});

test("one member grows to three, and the files for the others have their certificates", async (t) => {
  await underLoad(t, async () => {
    const list = `m2=${machines.hosts[1]},m3=${machines.hosts[2]}`;
    const growing = ended(t, ["cluster", "grow", list, ...files(), ...machines.ports, "--yes"]);
    await setUp(t, "m2");
    (await machines.add("m2", { tls: tlsOfRoot() })).start();
    await setUp(t, "m3", "without interruptions");
    (await machines.add("m3", { tls: tlsOfRoot() })).start();
    // The last change at which it was interrupted is the promotion of m3.
    assert.match(await growing, /^Nothing to do: the voting members include m2, m3\n/);
  });
});

test("all members restart, one at a time", async (t) => {
  await underLoad(t, async () => {
    const before = new Set(machines.members.map(({ pid }) => pid));
    await ended(t, ["cluster", "restart", "--when-safe", ...restarting]);
    assert.ok(machines.members.every(({ pid }) => !before.has(pid)));
  });
});

test("a dead member is replaced", async (t) => {
  await underLoad(t, async () => {
    const m3 = machines.members.find(({ name }) => name === "m3")!;
    await m3.kill();
    rmSync(join(dataDir("m3"), "member"), { recursive: true });
    const address = ["--address", machines.hosts[2]!, ...machines.ports];
    const replace = ["init", "--replace", "m3", "--tls", ...place("m3"), ...address, "--yes"];
    const start = async () => {
      if (!m3.isRunning) m3.start();
    };
    const stdout = await ended(t, replace, { says: /start it: etcd/, run: start });
    assert.match(stdout, /m3 is a voting member\n.* revoke the former certificates of m3\nDone\n$/);
  });
});

test("members move to other addresses while the cluster runs", async (t) => {
  await underLoad(t, async () => {
    const moves = `m1=${machines.spare},m2=${machines.hosts[0]}`;
    let other: Promise<void> | undefined;
    const moveOther = async () => {
      await setUp(t, "m2");
      await machines.restart("m2");
    };
    // Each interrupted run prints this again.
    const run = () => (other ??= moveOther());
    const move = ["cluster", "move", moves, ...files(), ...restarting];
    await ended(t, move, { says: /etcdctl init --from m2\.join/, run });
  });
});

test("they come back at their former addresses after all were down", async (t) => {
  await underLoad(t, async () => {
    await Promise.all(machines.running.map((member) => member.kill()));
    const moves = ["m1", "m2", "m3"].map((name, at) => `${name}=${machines.hosts[at]}`).join();
    const move = ["cluster", "move", "--offline", moves, ...files(), "--yes"];
    const commands = [operator.begin(...move)];
    await commands[0]!.until(/start it: etcd/, hangTimeout.withinMs);
    await machines.restart("m1");
    const from = ["init", "--yes", "--from", join(machines.directory, "m2.join"), ...place("m2")];
    commands.push(new Operator(t, {}).begin(...from));
    await commands[1]!.until(/start it: etcd/, hangTimeout.withinMs);
    await Promise.all(["m2", "m3"].map((name) => machines.restart(name)));
    for (const command of commands) {
      const { exit, stderr, stdout } = await command.end(hangTimeout.withinMs);
      assert.equal(exit, 0, stderr + stdout);
    }
  });
});

test("the quorum is lost, and a survivor that was restarted since continues the cluster", async (t) => {
  const [m1, m2, m3] = ["m1", "m2", "m3"].map((name) =>
    machines.members.findLast((member) => member.name === name),
  ) as [ClusterMember, ClusterMember, ClusterMember];
  const at = (...args: string[]) => operator.run("--endpoints", m1.clientUrl, ...args);
  assert.equal((await at("put", "last", "1")).exit, 0);
  await Promise.all([m1, m2, m3].map((member) => member.kill()));
  m1.start();
  await ended(t, ["cluster", "recover", ...files(), ...restarting]);
  assert.equal((await at("get", "last")).stdout, "last\n1\n");
  await underLoad(t, async () => undefined);
});

// Commands of etcdctl that transfer data or have output of their own, by both etcdctl on both servers if both have
// them.
import assert from "node:assert/strict";
import { readdir, stat } from "node:fs/promises";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { CuttingProxy } from "../../../src/client/core/testing/cutting-proxy.ts";
import { byTier } from "../../../src/platform/base/testing/test-run.ts";
import { type CommandResult, Conversation } from "../../support/command.ts";
import { ownCommand } from "../../support/own-command.ts";
import { type ServerKind, TestServer } from "../../support/server.ts";
import { temporaryDirectory } from "../../support/temporary-directory.ts";
import { requireUpstream, upstreamEtcdctl } from "../../support/upstream.ts";
import { etcdctlOf } from "./session.ts";

const kinds: readonly ServerKind[] = ["upstream", "appliance"];
const servers = byTier<readonly ServerKind[]>({ gate: ["appliance"], full: kinds });
const [program, ...own] = ownCommand("etcdctl");

async function startServer(t: TestContext, kind: ServerKind): Promise<TestServer> {
  const server = await TestServer.start(kind);
  t.after(() => server.stop());
  return server;
}

function run(tool: ServerKind, endpoint: string, words: readonly string[]): Promise<CommandResult> {
  return etcdctlOf[tool](words, { env: { ETCDCTL_API: "3", ETCDCTL_ENDPOINTS: endpoint } });
}

async function say(endpoint: string, words: readonly string[]): Promise<string> {
  const { stdout, stderr, exit } = await run("appliance", endpoint, words);
  assert.equal(exit, 0, stderr);
  return stdout;
}

async function putAll(endpoint: string, pairs: Readonly<Record<string, string>>): Promise<void> {
  for (const [key, value] of Object.entries(pairs)) await say(endpoint, ["put", key, value]);
}

/** Outputs are kept as latin1, so that bytes can be compared. */
function utf8(text: string): string {
  return Buffer.from(text, "latin1").toString();
}

function requireBoth(t: TestContext): boolean {
  return requireUpstream(t, "etcd") !== undefined && requireUpstream(t, "etcdctl") !== undefined;
}

/** Messages of log lines in JSON or, as 3.4 writes some of them, in text. */
function messagesOf(stderr: string): string[] {
  return [...stderr.matchAll(/"msg":"([^"]*)"/g)].map(([, message]) => message!);
}

for (const kind of servers) {
  test(`a snapshot of ${kind} etcd saved by either etcdctl is the same to either`, async (t) => {
    if (!requireBoth(t)) return;
    const directory = await temporaryDirectory(t);
    const { endpoint } = await startServer(t, kind);
    await putAll(endpoint, { a: "1", b: "2", c: "x".repeat(50_000) });
    const statuses: string[] = [];
    for (const tool of kinds) {
      const path = join(directory, `${tool}.db`);
      const saved = await run(tool, endpoint, ["snapshot", "save", path]);
      assert.equal(saved.exit, 0, saved.stderr);
      assert.match(saved.stdout, new RegExp(`^Snapshot saved at ${path}\n$`, "m"));
      assert.equal((await stat(path)).mode & 0o777, 0o600);
      for (const reader of kinds) {
        const { stdout, exit } = await run(reader, endpoint, ["snapshot", "status", path]);
        assert.equal(exit, 0);
        statuses.push(stdout);
      }
    }
    assert.deepEqual(await readdir(directory), ["appliance.db", "upstream.db"]);
    assert.match(statuses[0]!, /^[0-9a-f]+, 4, \d+, \d+ kB\n$/);
    assert.deepEqual(new Set(statuses).size, 1, statuses.join(""));
  });
}

test("snapshot save logs its steps, and rejects what upstream etcdctl rejects", async (t) => {
  if (!requireBoth(t)) return;
  const directory = await temporaryDirectory(t);
  const { endpoint } = await startServer(t, "upstream");
  const path = join(directory, "x.db");
  const { stderr } = await run("appliance", endpoint, ["snapshot", "save", path]);
  assert.deepEqual(messagesOf(stderr), [
    "created temporary db file",
    "opened snapshot stream; downloading",
    "fetching snapshot",
    "completed snapshot read; closing",
    "fetched snapshot",
    "saved",
  ]);
  const refused = [
    ["snapshot", "save"],
    ["snapshot", "save", join(directory, "no", "x.db")],
    ["snapshot", "save", path, "--endpoints", `${endpoint},${endpoint}`],
    ["snapshot", "status"],
  ];
  for (const words of refused) {
    const [upstream, appliance] = await Promise.all(kinds.map((tool) => run(tool, endpoint, words)));
    assert.equal(appliance!.exit, upstream!.exit, words.join(" "));
    const errorOf = ({ stderr: text }: CommandResult) => /^Error: .*/m.exec(text)?.[0];
    assert.equal(errorOf(appliance!), errorOf(upstream!));
  }
});

test("a broken connection leaves no snapshot file", async (t) => {
  const directory = await temporaryDirectory(t);
  const { endpoint } = await startServer(t, "appliance");
  // More than the connection holds in transit.
  for (let n = 0; n < 24; n += 1) await say(endpoint, ["put", `k${n}`, "x".repeat(1_000_000)]);
  const proxy = await CuttingProxy.start(t, endpoint);
  const words = ["--endpoints", proxy.endpoint, "snapshot", "save", join(directory, "x.db")];
  const save = new Conversation(program, [...own, ...words]);
  await partBegun(directory);
  proxy.cut();
  const { exit, stderr } = await save.end();
  assert.deepEqual(await readdir(directory), [], stderr);
  assert.equal(exit, 5);
  assert.match(stderr, /^Error: /m);
});

/** Resolves when a part of the file exists. */
async function partBegun(directory: string): Promise<void> {
  for (;;) {
    const part = await stat(join(directory, "x.db.part")).catch(() => undefined);
    if (part !== undefined && part.size > 0) return;
    await new Promise((resolve) => setImmediate(resolve));
  }
}

for (const kind of servers) {
  test(`a mirror of ${kind} etcd gets existing keys and later changes, and continues where it stopped`, async (t) => {
    if (requireUpstream(t, "etcd") === undefined) return;
    const [source, destination] = await Promise.all([
      startServer(t, kind),
      startServer(t, kind === "appliance" ? "upstream" : "appliance"),
    ]);
    await putAll(source.endpoint, { "a/1": "one", "a/2": "two", "b/1": "other" });
    const words = ["make-mirror", "--prefix=a/", "--dest-prefix=m/"];
    const mirror = startMirror(source, [...words, destination.endpoint]);
    await seen(destination.endpoint, "m/2");
    await say(source.endpoint, ["put", "a/3", "three"]);
    await say(source.endpoint, ["del", "a/1"]);
    await seen(destination.endpoint, "m/3");
    // The deletion is the last event, and ends the mirror's work.
    await seen(destination.endpoint, "m/1", "DELETE");
    mirror.kill("SIGINT");
    const ended = await mirror.end();
    assert.equal(ended.exit, 5);
    const next = /resume with --rev (\d+)/.exec(ended.stderr)?.[1];
    assert.ok(next !== undefined, ended.stderr);
    await say(source.endpoint, ["put", "a/4", "four"]);
    const again = startMirror(source, [...words, `--rev=${next}`, destination.endpoint]);
    await seen(destination.endpoint, "m/4");
    again.kill("SIGINT");
    await again.end();
    const copied = await say(destination.endpoint, ["get", "", "--prefix"]);
    assert.equal(copied, "m/2\ntwo\nm/3\nthree\nm/4\nfour\n");
  });
}

function startMirror(source: TestServer, words: readonly string[]): Conversation {
  return new Conversation(program, [...own, "--endpoints", source.endpoint, ...words]);
}

/** Resolves when this has happened to the key, now or earlier. */
async function seen(endpoint: string, key: string, type = "PUT"): Promise<void> {
  const watch = new Conversation(upstreamEtcdctl, ["watch", key, "--rev=1"], {
    env: { ETCDCTL_API: "3", ETCDCTL_ENDPOINTS: endpoint },
  });
  await watch.until(new RegExp(`^${type}$`, "m"));
  watch.kill("SIGINT");
  await watch.end();
}

for (const kind of servers) {
  test(`keys of ${kind} etcd are shown as paths`, async (t) => {
    if (kind === "upstream" && requireUpstream(t, "etcd") === undefined) return;
    const { endpoint } = await startServer(t, kind);
    const pairs = { "/a/b/c": "1", "/a/b/d": "22", "/a/e": "333", "/g/": "", "/g/h": "<é>", x: "" };
    await putAll(endpoint, pairs);
    const paths = Object.fromEntries(Array.from({ length: 70 }, (_, n) => [`z:${n % 2}:${n}`, "v"]));
    await putAll(endpoint, paths);
    assert.equal(await say(endpoint, ["ls", "/"]), "/a/\n/g/\n");
    assert.equal(await say(endpoint, ["ls", "/a/"]), "/a/b/\n/a/e\n");
    assert.equal(await say(endpoint, ["ls", "z:", "--separator=:"]), "z:0:\nz:1:\n");
    assert.equal(
      await say(endpoint, ["ls", "/a/", "-w=json"]),
      '[{"name":"/a/b/","prefix":true},{"name":"/a/e","prefix":false}]\n',
    );
    assert.equal(await say(endpoint, ["ls", "/", "--rev=2"]), "/a/\n");
    const tree = "/a/\n  b/\n    c\n    d\n  e\n/g/\n  h\n";
    assert.equal(await say(endpoint, ["tree", "/"]), tree);
    const { changed, entries } = JSON.parse(await say(endpoint, ["tree", "/", "-w", "json"]));
    const lines = tree.trimEnd().split("\n");
    assert.deepEqual([changed, entries.length, entries[0].name], [false, lines.length, lines[0]]);
    assert.equal(await say(endpoint, ["tree", "/", "--depth=2"]), tree.replace(/ {4}.\n/g, ""));
    assert.equal(await say(endpoint, ["du", "/"]), "22 B\t3\t/a/\n11 B\t2\t/g/\n33 B\t5\ttotal\n");
    assert.equal(
      await say(endpoint, ["du", "z:", "--separator=:", "-w=json"]),
      '{"prefixes":[{"name":"z:0:","keys":35,"bytes":240},{"name":"z:1:","keys":35,"bytes":240}],"total":{"name":"z:","keys":70,"bytes":480},"changed":false}\n',
    );
    for (const key of ["h/b/1", "h/b/1", "h/a/1", "h/a/2"]) await say(endpoint, ["put", key, "12345"]);
    const { revision } = JSON.parse(await say(endpoint, ["del", "h/a/", "--prefix", "-w=json"])).header;
    assert.equal(await say(endpoint, ["du", "h/", "--history"]), "30 B\t4\th/a/\n20 B\t2\th/b/\n50 B\t6\ttotal\n");
    await say(endpoint, ["compaction", String(revision - 2)]);
    await say(endpoint, ["put", "elsewhere", "1"]);
    assert.equal(await say(endpoint, ["du", "h/", "--history"]), "30 B\t4\th/a/\n10 B\t1\th/b/\n40 B\t5\ttotal\n");
    const text = JSON.parse(utf8(await say(endpoint, ["get", "/g/h", "--text-json"])));
    assert.equal(text.kvs[0].key, "/g/h");
    assert.equal(text.kvs[0].value, "<é>");
    const refused = await run("appliance", endpoint, ["ls", "a", "b"]);
    assert.equal(refused.exit, 128);
    const unsupported = await run("appliance", endpoint, ["ls", "-w=fields"]);
    assert.equal(unsupported.exit, 4);
  });

  test(`doctor checks ${kind} etcd`, async (t) => {
    if (kind === "upstream" && requireUpstream(t, "etcd") === undefined) return;
    const { endpoint } = await startServer(t, kind);
    const { stdout, exit } = await run("appliance", endpoint, ["doctor", "-w=json"]);
    const findings: { severity: string; text: string }[] = JSON.parse(stdout);
    assert.equal(exit, 0);
    const texts = findings.map(({ text }) => text);
    assert.ok(texts.includes("the cluster has a quorum, and all queried members follow the same leader"), stdout);
    assert.ok(texts.includes("no alarm is raised"), stdout);
    assert.ok(
      texts.some((text) => text.startsWith("only one member:")),
      stdout,
    );
    const dead = await run("appliance", "127.0.0.1:1", ["doctor", "--command-timeout=200ms"]);
    assert.equal(dead.exit, 1);
    assert.match(dead.stdout, /^problem {2}127\.0\.0\.1:1: does not respond/m);
  });
}

// An upgrade replaces the files of a running member, which continues until it is restarted: once it serves, it must
// load nothing more, whatever the request.

import assert from "node:assert/strict";
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { glob, mkdir, readFile, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { runEtcdctl } from "../src/bin/etcdctl/index.ts";
import { Client } from "../src/client/core/index.ts";
import { reservePort } from "../src/platform/base/testing/reserve-port.ts";
import { fakeIo } from "../src/platform/cli/testing/fake-io.ts";
import { etcdserverpb, services, v3electionpb, v3lockpb } from "../src/wire/protobuf/index.ts";
import { temporaryDirectory } from "../test/support/temporary-directory.ts";
import { buildPrograms } from "./build.ts";

const { CompactionRequest, LeaseGrantRequest, PutRequest, RequestOp, TxnRequest } = etcdserverpb;
const { LockRequest } = v3lockpb;
const { CampaignRequest } = v3electionpb;
const kv = services["etcdserverpb.KV"];
const Lease = services["etcdserverpb.Lease"];
const Lock = services["v3lockpb.Lock"];
const Election = services["v3electionpb.Election"];

/** A member of a built program, with its log. */
class BuiltMember {
  readonly url: string;
  readonly #child: ChildProcess;
  #log = "";

  constructor(program: string, url: string, args: readonly string[]) {
    this.url = url;
    this.#child = spawn(program, args, { stdio: ["ignore", "ignore", "pipe"] });
    this.#child.stderr!.setEncoding("utf8").on("data", (text: string) => {
      this.#log += text;
    });
  }

  get log(): string {
    return this.#log;
  }

  async ready(): Promise<void> {
    while (!(await this.get("/readyz").catch(() => undefined))?.ok) {
      assert.equal(this.#child.exitCode, null, this.#log);
      await new Promise((resolve) => setTimeout(resolve, 20));
    }
  }

  get(path: string): Promise<Response> {
    return fetch(this.url + path, { signal: AbortSignal.timeout(5_000) });
  }

  /** @returns the signal that ended it */
  async stop(signal: NodeJS.Signals): Promise<string | null> {
    if (this.#child.exitCode !== null || this.#child.signalCode !== null) return null;
    const exited = once(this.#child, "exit");
    this.#child.kill(signal);
    const [, died] = (await exited) as [number | null, string | null];
    return died;
  }
}

async function ctl(url: string, ...args: readonly string[]): Promise<string> {
  const io = fakeIo();
  const exit = await runEtcdctl([...args, "--endpoints", url], io);
  assert.equal(exit, 0, `${args.join(" ")}: ${io.stderrText}`);
  return io.stdoutText;
}

test("a member without its program files serves everything, and stops cleanly", async (t) => {
  const directory = await temporaryDirectory(t);
  const outDir = join(directory, "dist");
  const source = join(import.meta.dirname, "../src/bin/etcd.ts");
  await buildPrograms({ outDir, entryPoints: { etcd: source } });
  const [url, peer] = [`http://127.0.0.1:${await reservePort()}`, `http://127.0.0.1:${await reservePort()}`];
  const member = new BuiltMember(join(outDir, "bin/etcd"), url, [
    "--data-dir",
    join(directory, "data"),
    "--name",
    "m1",
    "--listen-client-urls",
    url,
    "--advertise-client-urls",
    url,
    "--listen-peer-urls",
    peer,
    "--initial-advertise-peer-urls",
    peer,
    "--initial-cluster",
    `m1=${peer}`,
    "--snapshot-count",
    "20",
  ]);
  t.after(() => member.stop("SIGKILL"));
  await member.ready();
  await rm(outDir, { recursive: true });
  // A later load would find the files of another release, or none.
  await mkdir(join(outDir, "lib/etcd"), { recursive: true });
  await writeFile(join(outDir, "lib/etcd/package.json"), "{}");

  const metrics = await (await member.get("/metrics")).text();
  assert.match(metrics, /^etcd_server_has_leader 1$/m);
  for (const path of ["/health", "/readyz?verbose", "/livez?verbose", "/version"])
    assert.ok((await member.get(path)).ok, path);
  assert.equal((await member.get("/v2/keys")).status, 404);

  const client = new Client({ endpoints: [url] });
  t.after(() => client.close());
  const [key, name] = [Buffer.from("k"), Buffer.from("n")];
  const put = PutRequest.create({ key, value: key });
  for (let n = 0; n < 50; n++) await client.unary(kv.Put, put);
  const success = [RequestOp.create({ requestPut: put })];
  await client.unary(kv.Txn, TxnRequest.create({ success }));
  await client.unary(Lease.LeaseGrant, LeaseGrantRequest.create({ id: 7n, ttl: 60n }));
  await client.keepAliveOnce(7n);
  await client.unary(Lock.Lock, LockRequest.create({ name, lease: 7n }));
  const candidate = CampaignRequest.create({ name: key, lease: 7n, value: key });
  await client.unary(Election.Campaign, candidate);
  await client.unary(kv.Compact, CompactionRequest.create({ revision: 10n, physical: true }));
  for await (const { events } of client.watch({ key, startRevision: 11 })) {
    assert.ok(events.length > 0);
    break;
  }
  for (const command of ["endpoint status", "endpoint hashkv", "defrag", "alarm list", "doctor", "user add a:b"])
    await ctl(url, ...command.split(" "));
  const file = join(directory, "snapshot.db");
  await ctl(url, "snapshot", "save", file);
  assert.ok((await readFile(file)).length > 0);

  assert.equal(await member.stop("SIGTERM"), "SIGTERM", member.log);
  assert.match(member.log, /closed etcd server/);
  assert.doesNotMatch(member.log, /Cannot find|MODULE_NOT_FOUND|ENOENT|cannot load/);
});

/** Files with lazily loaded modules, and why each is loaded before a member serves. */
const lazy: Readonly<Record<string, string>> = {
  "src/server/startup/open-repair.ts": "a damaged store is rebuilt, at the start",
  "src/bin/etcd/run-etcd.ts": "chosen by the command line",
  "src/bin/etcd/run-proxy.ts": "the renewal of certificates, at the start",
  "src/server/check-config/examine-bootstrap.ts": "no server runs",
  "src/server/check-config/examine-data-dir.ts": "no server runs",
  "src/server/check-config/check-config.ts": "no server runs",
  "src/server/startup/import-upstream-data.ts": "data of upstream etcd, at the start",
  "src/server/startup/optional-features.ts": "enabled features, at the start",
  "src/server/startup/check-data-dir.ts": "data of upstream etcd, at the start",
  "src/server/limits-file/watch-limits-file.ts": "limits are read at the start, too",
  "src/server/join/open-discovery.ts": "a new member looks for its cluster",
  "src/platform/config/readers/config-file.ts": "settings are read",
  "src/server/check-config/examine-member-data.ts": "only for --check-config",
  "src/proxy/tcp/command.ts": "chosen by the command line",
  "src/proxy/grpc/command.ts": "chosen by the command line",
  "src/proxy/grpc/start.ts": "profiles are prepared at the start",
  "src/platform/host/metrics/metrics.ts": "prepared before it serves",
};
/** Modules of tools, which run for a moment, and of other projects' tests. */
const tools = /^src\/(admin|bin\/etcd(ctl|utl)|client\/test-member|platform\/cli)\//;

test("lazily loaded modules of a server are loaded before it serves", async () => {
  const root = join(import.meta.dirname, "..");
  const found: string[] = [];
  for await (const path of glob("src/**/*.ts", { cwd: root })) {
    if (tools.test(path) || path.endsWith(".test.ts")) continue;
    const text = await readFile(join(root, path), "utf8");
    if (/\bimport\(\s*"\./.test(text)) found.push(path);
  }
  assert.deepEqual(found.sort(), Object.keys(lazy).sort());
});

// Speeds up the events of years. m1, the proxy and the recorder are never restarted, and must be no larger and no
// slower after 10 N periods than after N.
// @weight core
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { globSync, readdirSync, readFileSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { LightClient } from "../../src/client/light/index.ts";
import { authpb, services } from "../../src/wire/protobuf/index.ts";
import { appUser, dayMs, Site } from "../lifecycle/site.ts";
import { eventually } from "../support/cluster/eventually.ts";
import { type Host, hangTimeout } from "../support/hosts/host.ts";
import type { ServerLog } from "../support/server-log.ts";
import { visit } from "./churn.ts";
import { backUp, listCertificates, moveLeader, startRecorder } from "./operations.ts";

const { Put, Compact } = services["etcdserverpb.KV"];
const { Authenticate, RoleAdd, RoleDelete, RoleGrantPermission } = services["etcdserverpb.Auth"];
const { LeaseGrant, LeaseRevoke } = services["etcdserverpb.Lease"];

/** N, after one period to warm up. All periods together stay within the lifetime of the CA. */
const youngPeriods = 2;
const periodDays = 100;
const valueBytes = 50_000;
const [fixedKeys, hotKeys, roundsPerPeriod] = [20, 20, 4];

/** What a measurement may reach, given its peak in the first N periods. The first match counts. */
const allowances: readonly [RegExp, (young: number) => number][] = [
  [/heap/, (bytes) => bytes + (3 << 20)],
  [/tick/, (ms) => 2 * ms + 20],
  [/descriptors/, (count) => count + 12],
  // The first periods do not fill one segment of the WAL.
  [/wal\//, (bytes) => bytes + 65e6],
  // LevelDB merges its tables a few at a time.
  [/N\.(ldb|log)$/, (bytes) => bytes + (2 << 20)],
  // It is empty until the first rotation, which is due at 16 KiB here.
  [/LOG\.old/, () => 49_152],
  [/MANIFEST/, (bytes) => 2 * bytes + 4_096],
  [/./, (bytes) => 2 * bytes + 16_384],
];

/** The bytes in each kind of file. */
function measureFiles(host: Host): [string, number][] {
  const sizes = new Map<string, number>();
  for (const path of globSync(["**/*", "**/.*"], { cwd: host.directory })) {
    const stats = statSync(host.at(path), { throwIfNoEntry: false });
    const kind = `${host.name} ${path.replace(/[0-9a-f]{16}|\d+/g, "N")}`;
    // The CA drops expired records only after a week on the monotonic clock, which renewal.gate.test.ts covers.
    const { expired } = path.endsWith("/authority.json") ? JSON.parse(readFileSync(host.at(path), "utf8")) : {};
    if (stats?.isFile())
      sizes.set(
        kind,
        (sizes.get(kind) ?? 0) + stats.size - (expired ? JSON.stringify({ expired }, null, 2).length : 0),
      );
  }
  return [...sizes];
}

async function measureProcess({ name, pid, log }: { name: string; pid: number; log: ServerLog }) {
  const from = log.end;
  process.kill(pid, "SIGWINCH");
  assert.ok(await log.shows(/age probe: .*;/, { ...hangTimeout, from }), log.tail);
  const [, heap, tick] = [...log.text.matchAll(/age probe: (\S+) (\S+);/g)].at(-1)!;
  const found = { heap, tick, descriptors: readdirSync(`/proc/${pid}/fd`).length };
  return Object.entries(found).map(([kind, value]): [string, number] => [`${name} ${kind}`, Number(value)]);
}

/** Flushes, logins, leases, short-lived clients and a compaction. The entries also cause raft snapshots. */
async function runRound(site: Site, client: LightClient, keys: readonly string[]): Promise<void> {
  const puts = keys.map((key) => Put.request.create({ key: Buffer.from(key), value: randomBytes(valueBytes) }));
  const written = await Promise.all(puts.map((put) => client.unary(Put, put)));
  // Keys are not stored in LevelDB, so a large permission fills its buffer.
  await client.unary(RoleAdd, RoleAdd.request.create({ name: "large" }));
  const grant = RoleGrantPermission.request.create({
    name: "large",
    perm: authpb.Permission.create({ key: randomBytes(200_000) }),
  });
  for (let n = 0; n < 3; n++) await client.unary(RoleGrantPermission, grant);
  await client.unary(RoleDelete, RoleDelete.request.create({ role: "large" }));
  const useOnce = async (): Promise<void> => {
    const login = Authenticate.request.create({ name: appUser.user, password: appUser.password });
    assert.ok(await visit(site.proxy, (await client.unary(Authenticate, login)).token));
    const { id } = await client.unary(LeaseGrant, LeaseGrant.request.create({ ttl: 600n }));
    await client.unary(Put, Put.request.create({ key: Buffer.from(`leased/${id}`), lease: id }));
    await client.unary(LeaseRevoke, LeaseRevoke.request.create({ id }));
  };
  await Promise.all([...Array.from({ length: 10 }, useOnce), visit(site.members[0]!, undefined)]);
  await client.unary(
    Compact,
    Compact.request.create({ revision: BigInt(written[0]!.header!.revision), physical: true }),
  );
}

test("no file, heap or tick grows with the number of events", async (t) => {
  const site = await Site.create(t, {
    parent: tmpdir(),
    preloads: ["age-probe.cjs", "../support/small-level.cjs"].map((name) => join(import.meta.dirname, name)),
    settings: {
      ETCD_SNAPSHOT_COUNT: "50",
      ETCD_MAX_WALS: "1",
      ETCD_DATA_CHECK_INTERVAL: "8s",
      ETCD_BACKEND_BATCH_INTERVAL: "2ms",
    },
  });
  const m1 = site.members[0]!;
  await m1.ctl("user", "grant-role", appUser.user, "root");
  const client = new LightClient({ endpoints: [`http://localhost:${site.proxy.ports.client}`], credentials: appUser });
  t.after(() => client.close());
  const listKeys = (prefix: string, length: number) => Array.from({ length }, (_, n) => `${prefix}/${n}`);
  await runRound(site, client, listKeys("fixed", fixedKeys));
  await backUp(m1);
  const recorder = startRecorder(site);
  await using _ = { [Symbol.asyncDispose]: async () => void (await recorder.kill()) };
  const processes = [m1, site.proxy, { name: "recorder", pid: recorder.child.pid!, log: recorder.log }];
  const periods: Map<string, number>[] = [];
  while (periods.length <= 10 * youngPeriods) {
    for (let round = 0; round < roundsPerPeriod; round++) await runRound(site, client, listKeys("hot", hotKeys));
    await moveLeader(site, site.members[periods.length % 3]!);
    await (await site.addProxy("guest")).destroy();
    site.advanceClock(periodDays);
    const isLasting = ({ validToDate }: { validToDate: Date }) =>
      validToDate.getTime() > site.nowMs + periodDays * dayMs;
    await eventually(
      "all certificates last another period",
      async () => listCertificates(site).every(isLasting),
      hangTimeout,
    );
    await backUp(m1);
    const measured = await Promise.all(processes.map(measureProcess));
    periods.push(new Map([...measured.flat(), ...measureFiles(m1), ...measureFiles(site.proxy)]));
  }
  const grown: string[] = [];
  for (const kind of periods.at(-1)!.keys()) {
    const values = periods.map((period) => Math.round(period.get(kind) ?? 0));
    // Most measurements rise and fall. One that grows with age does not return to its early peak.
    const [young, old] = [Math.max(...values.slice(1, 1 + youngPeriods)), Math.min(...values.slice(-3))];
    const line = `${kind}: ${young} after N periods, ${old} after 10 N`;
    if (old !== young) t.diagnostic(line);
    if (old > allowances.find(([pattern]) => pattern.test(kind))![1](young)) grown.push(line);
  }
  const writtenBytes = /^write_bytes: (\d+)/m.exec(readFileSync(`/proc/${m1.pid}/io`, "utf8"))?.[1];
  const putBytes = (fixedKeys + periods.length * roundsPerPeriod * hotKeys) * valueBytes;
  const segments = globSync("**/*.seg", { cwd: m1.at("data/member/store") });
  t.diagnostic(`m1 has written ${writtenBytes} bytes for values of ${putBytes}, and has the segments ${segments}`);
  assert.deepEqual(grown, []);
});

// One row of the matrix: starts and ages applications, runs them through a fault, and checks their history.
import assert from "node:assert/strict";
import type { TestContext } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { etcdserverpb, services } from "../../src/wire/protobuf/index.ts";
import { eventually } from "../support/cluster/eventually.ts";
import { revisionsOf } from "../support/cluster/load.ts";
import type { ClusterMember } from "../support/cluster/member.ts";
import { agreement } from "../support/cluster/observe.ts";
import { everything, WatchLog } from "../support/cluster/watch-log.ts";
import { checkHistory } from "../support/history/check-history.ts";
import { asCall, failureOf, type UnaryRequest } from "../support/history/recorded-call.ts";
import type {
  Change,
  KeySpaceRecord,
  OperationRecord,
  Outcome,
  PutRequest,
  RevisionRecord,
} from "../support/history/records.ts";
import { Application, type Load } from "./application.ts";
import type { Fault } from "./faults.ts";
import { listMemberRoutes, openProxyRoutes, type Route } from "./routes.ts";
import { clientHost, type Library, memberHosts, type Site, servesV2, tokenTtlSeconds } from "./site.ts";
import { V2Application } from "./v2-application.ts";

const { Authenticate } = services["etcdserverpb.Auth"];
const { Range } = services["etcdserverpb.KV"];

/** Long enough for a lease of 10 s to expire, although a new leader extends it. */
const faultMs = 15_000;
/** The test repeats a call soon, because one that was forwarded to a lost leader gets no response. */
const attemptMs = 500;
/** An upstream member can take more than the usual 30 s. */
const catchUpMs = 90_000;
const violationsShownMax = 5;

export interface RowOptions {
  /** Unique at its site. */
  readonly name: string;
  readonly fault: Fault;
  readonly role: "leader" | "follower";
  readonly site: Site;
}

interface Column {
  readonly library: Library;
  readonly route: Route;
  readonly application: Application;
}

export interface ApplicationReport {
  readonly library: Library | "v2";
  readonly route: Route;
  readonly stallsMs: Readonly<Record<string, number>>;
  /** Those that expired, or that the library gave up. */
  readonly lostLeases: number;
  /** The errors that ended watches, locks and observers. */
  readonly ended: readonly string[];
  /** The distinct errors of reads and writes. */
  readonly errors: readonly string[];
}

/** @throws {AssertionError} If a client saw what a correct cluster cannot show. */
export async function runRow(t: TestContext, { site, name, fault, role }: RowOptions): Promise<ApplicationReport[]> {
  const { cluster, network } = site;
  const leader = await cluster.ready();
  const host = 1 + cluster.members.findIndex((member) => (member === leader) === (role === "leader"));
  const at = { host, peers: memberHosts.filter((other) => other !== host) };
  t.after(() => network.heal());
  // Until their clients are connected, the proxies reach only the member that will fail.
  await network.around(clientHost, { others: at.peers, firewall: { connections: "all", action: "reject" } });
  const proxies = await openProxyRoutes(t, site, at);
  const createColumns = (routes: readonly Route[], load: Load) =>
    routes.flatMap((route) =>
      route.libraries.map((library): Column => {
        const options = { name: `${library} at ${route.name}`, prefix: `${name}/`, load };
        return { library, route, application: new Application(() => site.createClient(library), options) };
      }),
    );
  const proxied = createColumns(proxies, "proxied");
  const direct = createColumns(listMemberRoutes(site, at), "direct");
  const columns = [...direct, ...proxied];
  const applications = columns.map(({ application }) => application);
  const v2 = servesV2 ? new V2Application(proxies[0]!.endpoints[0]!, name) : undefined;
  const scenario = new Scenario(site, { applications, healthy: cluster.members[at.peers[0]! - 1]! });
  const stop = new AbortController();
  try {
    await scenario.prepare();
    await Promise.all([connect(proxied, { credentials: site.security.credentials }), v2?.start()]);
    await network.heal();
    await connect(direct, site.security);
    const start = await scenario.age();
    await cluster.moveLeader(leader);
    const startMs = performance.now();
    const working = Promise.all([...applications, v2].map((application) => application?.work(stop.signal)));
    // This takes a second, in which the proxies learn of the compaction.
    await eventually("all applications work", async () =>
      applications.every(({ operations }) => operations.length > 4),
    );
    const exposed = proxied.filter(({ application }) => application.memberId === `${cluster.members[host - 1]!.id}`);
    await fault(network, at);
    const [wakeMs] = await Promise.all([scenario.wake(), sleep(faultMs)]);
    await network.heal();
    // The member's return must not disturb the clients either.
    await cluster.leader();
    const times = { startMs, wakeMs, endMs: performance.now() };
    stop.abort();
    await working;
    const changes = (await scenario.check(start)).flatMap((revision) => revision.changes);
    for (const proxy of proxies) {
      assert.ok(
        exposed.some(({ route }) => route === proxy),
        `${proxy.name} did not use the faulty member`,
      );
    }
    const reports = columns.map((column) => ({
      ...summarize(column, changes),
      stallsMs: column.application.measureStalls(times),
    }));
    if (v2 === undefined) return reports;
    await v2.check();
    const results = { stallsMs: v2.measureStalls(times), lostLeases: 0, ended: [], errors: [...v2.errors] };
    return [...reports, { library: "v2", route: proxies[0]!, ...results }];
  } finally {
    stop.abort();
    v2?.close();
    await network.heal();
    await Promise.all(applications.map((application) => application.close()));
    site.unknownWrites.push(...scenario.operations.filter(({ outcome }) => outcome.kind === "unknown"));
  }
}

async function connect(columns: readonly Column[], security: Site["security"]): Promise<void> {
  await Promise.all(
    columns.map(({ application, route }) => application.start({ endpoints: route.endpoints, ...security })),
  );
}

function summarize(
  { application, ...column }: Column,
  changes: readonly Change[],
): Omit<ApplicationReport, "stallsMs"> {
  const { leases, lock } = application.keys;
  // A new key of a lock means that its waiter has lost a lease.
  const expired = changes
    .filter(({ key, value }) => key.startsWith(value === undefined ? leases : lock))
    .map(({ key }) => key);
  return {
    ...column,
    lostLeases: application.lostLeases.union(new Set(expired)).size,
    ended: [...application.ended].map(([operation, error]) => `${operation}: ${error}`),
    errors: [...new Set(application.operations.flatMap(({ outcome }) => (outcome.kind === "ok" ? [] : outcome.error)))],
  };
}

function put(key: string, value: string): PutRequest {
  return { kind: "put", key, value, lease: 0n };
}

/** What the test itself does in a row. It calls a healthy member directly. */
class Scenario {
  readonly #site: Site;
  readonly #applications: readonly Application[];
  readonly #healthy: ClusterMember;
  #operations: OperationRecord[] = [];

  constructor(site: Site, { applications, healthy }: { applications: Application[]; healthy: ClusterMember }) {
    this.#site = site;
    this.#applications = applications;
    this.#healthy = healthy;
  }

  get operations(): OperationRecord[] {
    return [...this.#operations, ...this.#applications.flatMap(({ operations }) => operations)];
  }

  /** Makes the test the owner of each lock and the leader of each election: that is whoever has the oldest key. */
  async prepare(): Promise<void> {
    await this.#call({ kind: "delete", ...everything });
    const success = this.#applications.flatMap(({ keys }) => [
      put(`${keys.lock}/test`, ""),
      put(`${keys.election}/test`, "first"),
    ]);
    await this.#call({ kind: "txn", compare: [], success, failure: [] });
  }

  /** Lets the tokens expire, and compacts every revision that the clients know. @returns the start of the history */
  async age(): Promise<KeySpaceRecord> {
    await eventually("all applications wait for their locks", async () => {
      for (const { name, ended } of this.#applications) assert.equal(ended.size, 0, `${name}: ${[...ended]}`);
      const { pairs } = await this.#readAll();
      return this.#applications.every(({ keys }) => pairs.filter(({ key }) => key.startsWith(keys.lock)).length === 2);
    });
    await Promise.all(this.#applications.map((application) => application.holdLeases()));
    await this.#expireTokens();
    await this.#call(put("age", "1"));
    const { revision } = await this.#call(put("age", "2"));
    await this.#call({ kind: "compact", revision });
    const start = await this.#readAll();
    this.#operations = [];
    return start;
  }

  /** Gives the idle clients what they wait for, as soon as the cluster commits it. @returns the time of that */
  async wake(): Promise<number> {
    for (const { name, lockedMs } of this.#applications) assert.equal(lockedMs, undefined, `${name} shares a lock`);
    const compare = this.#applications.map(({ keys }) => ({ key: `${keys.election}/test`, value: "first" }));
    await this.#insist((value) => {
      const success = this.#applications.flatMap(({ keys }) => [
        put(`${keys.quiet}key`, value),
        put(`${keys.election}/test`, "second"),
        { kind: "delete", key: `${keys.lock}/test`, end: "" } as const,
      ]);
      return { kind: "txn", compare, success, failure: [] };
    });
    return performance.now();
  }

  /** Waits for the last events, and checks what everybody saw. @returns the history */
  async check(start: KeySpaceRecord): Promise<readonly RevisionRecord[]> {
    const { cluster, unknownWrites } = this.#site;
    const applications = this.#applications;
    const prefixes = [...new Set(applications.map(({ keys }) => keys.busy))];
    const lastRevision = await this.#insist((value) => {
      const success = prefixes.map((prefix) => put(`${prefix}last`, value));
      return { kind: "txn", compare: [], success, failure: [] };
    });
    await eventually("the member has caught up", () => agreement(cluster.members), { withinMs: catchUpMs });
    await eventually("all events have arrived", async () => {
      const waiting = applications.flatMap((one) =>
        one.listWaiting(lastRevision).map((what) => `${one.name}: ${what}`),
      );
      assert.deepEqual(waiting, []);
      return true;
    });
    const startRevision = start.revision + 1;
    const replayers = cluster.members.map((member, number) => new WatchLog(() => [member], { number, startRevision }));
    await Promise.allSettled(replayers.map((replayer) => replayer.reached(lastRevision)));
    const watches = [
      ...applications.flatMap((application) => application.listWatches({ startRevision, lastRevision })),
      ...replayers.map((replayer) => {
        const watch = replayer.stop();
        return { ...watch, lastRevision, events: watch.events.filter(({ revision }) => revision <= lastRevision) };
      }),
    ];
    const revisions = revisionsOf(watches);
    const operations = [...unknownWrites, ...listHiddenCalls(start, revisions), ...this.operations];
    const violations = checkHistory({ start, operations, revisions, watches });
    const shown = violations.slice(0, violationsShownMax);
    assert.deepEqual(
      shown.map(({ rule, detail }) => `${rule}: ${detail.replaceAll(/ +/g, " ")}`),
      [],
    );
    for (const { name, leaders } of applications) {
      const values = leaders.map(({ value }) => value);
      assert.deepEqual(values, ["first", "second"].slice(0, values.length), `${name} observed ${values}`);
    }
    return revisions;
  }

  /** Using a token extends it, so each attempt needs a new one. It is younger than those of the clients. */
  async #expireTokens(): Promise<void> {
    const { credentials } = this.#site.security;
    if (credentials === undefined) return;
    const { client } = this.#healthy;
    const login = etcdserverpb.AuthenticateRequest.create({ name: credentials.user, password: credentials.password });
    await eventually("a token expires", async () => {
      const { token } = await client.request(Authenticate, login);
      // Upstream removes expired tokens once a second.
      await sleep(1_000 * (tokenTtlSeconds + 1));
      const read = etcdserverpb.RangeRequest.create({ key: Buffer.from("age") });
      const outcome = await client.call(Range, read, { metadata: { token } });
      return outcome.kind === "failed" && outcome.error.details.includes("invalid auth token");
    });
  }

  async #readAll(): Promise<KeySpaceRecord> {
    const { revision, pairs } = await this.#call({ kind: "range", ...everything, revision: 0, serializable: false });
    return { revision, pairs: pairs! };
  }

  /** Repeats a write, each time with a new value, until it is acknowledged. @returns the response's revision */
  #insist(create: (value: string) => UnaryRequest): Promise<number> {
    return eventually("the healthy members commit a write", async () => {
      return (await this.#call(create(`test ${performance.now()}`), { withinMs: attemptMs })).revision;
    });
  }

  async #call(request: UnaryRequest, options: { withinMs?: number } = {}): Promise<Outcome & { kind: "ok" }> {
    const invokedMs = performance.now();
    const outcome = await asCall(request, {
      visit: async (call) => {
        const result = await this.#healthy.client.call(call.method, call.message, options);
        return result.kind === "failed" ? failureOf(result.error) : call.outcome(result.response);
      },
    });
    this.#operations.push({ client: "test", request, invokedMs, returnedMs: performance.now(), outcome });
    if (outcome.kind !== "ok") throw new Error(`${request.kind}: ${outcome.error}`);
    return outcome;
  }
}

/**
 * Records of what the libraries do on their own: they grant leases, and wait for a lock again after they have lost one.
 * With these, the checker accepts a lost lease, and the row counts it.
 */
function listHiddenCalls(start: KeySpaceRecord, revisions: readonly RevisionRecord[]): OperationRecord[] {
  const common = { client: "a library", invokedMs: 0, returnedMs: Number.POSITIVE_INFINITY };
  const puts = revisions.flatMap(({ revision, changes }) => {
    const { key, value } = changes[0]!;
    const lease = /\/lock\/([0-9a-f]+)$/.exec(key)?.[1];
    if (lease === undefined || value === undefined) return [];
    const request = { ...put(key, value), lease: BigInt(`0x${lease}`) };
    return [{ ...common, request, outcome: { kind: "ok", revision } as const }];
  });
  const grants = [...start.pairs, ...puts.map(({ request }) => request)]
    .filter(({ lease }) => lease !== 0n)
    .map(({ lease }) => ({
      ...common,
      request: { kind: "grant", lease, ttlSeconds: 0 } as const,
      outcome: { kind: "unknown", error: "not recorded" } as const,
    }));
  return [...puts, ...grants];
}

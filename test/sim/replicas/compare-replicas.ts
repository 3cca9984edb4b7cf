// Applies one random log to replicas in different conditions. Their state and responses must equal each other's and the
// model's.
import { isDeepStrictEqual } from "node:util";
import { SeededRandom } from "../../../src/platform/base/testing/seeded-random.ts";
import { EntryType } from "../../../src/raft/index.ts";
import { readTxn } from "../../../src/server/core/kv/read-txn.ts";
import { readLimitsDefault } from "../../../src/store/apply/index.ts";
import { encodeEntry, etcdserverpb } from "../../../src/wire/protobuf/index.ts";
import { nestTxn } from "../../../src/wire/protobuf/testing/nest-txn.ts";
import { SimulationFailure } from "../cluster/failure.ts";
import { admit } from "./admit.ts";
import { Model } from "./model.ts";
import { countKeyValues, keyValueLine, type Outcome } from "./outcome.ts";
import { type RandomRequest, RandomRequests } from "./random-requests.ts";
import { type Condition, type LogEntry, Replica } from "./replica.ts";

const { InternalRaftRequest, RangeRequest, RequestHeader, RequestOp, TxnRequest } = etcdserverpb;

const onePage = { pageCacheBytesMax: 64 << 10 };
const noCache = { pageCacheBytesMax: 0 };

const conditions: readonly Condition[] = [
  { name: "leader with a warm cache", proposes: "as leader" },
  { name: "leader with a cache of one page", proposes: "as leader", settings: onePage },
  {
    name: "leader that defers all reads, and streams them from a cache of one page",
    proposes: "as leader",
    settings: onePage,
    readLimits: { ...readLimitsDefault, directBytes: 0 },
    keptBytesMax: 0,
  },
  {
    name: "leader that defers most reads",
    proposes: "as leader",
    readLimits: { ...readLimitsDefault, directBytes: 50 },
  },
  { name: "restarted leader", proposes: "as leader", upset: "restart" },
  { name: "proposing follower", proposes: "as follower", settings: noCache, stepKeys: 2 },
  {
    name: "proposer with a low response limit",
    proposes: "as follower",
    stepKeys: 3,
    readLimits: { ...readLimitsDefault, keys: 3 },
  },
  { name: "follower without a cache", settings: noCache, stepKeys: 1 },
  { name: "replaying follower", upset: "crash", settings: onePage },
  { name: "restored from a snapshot", proposes: "as leader", upset: "snapshot", settings: onePage },
  {
    name: "follower with other settings",
    quotaBytes: 1,
    settings: { electionTimeoutMs: 50_000, compactionBatchRecords: 1 },
  },
];

/** Stores an auth revision. A snapshot has one in any case, which counts for the hash of all buckets. */
const firstRequest: RandomRequest = {
  fields: { authRoleAdd: etcdserverpb.AuthRoleAddRequest.create({ name: "role" }) },
  depth: 0,
};

/** @throws {SimulationFailure} */
export async function compareReplicas(seed: number, entries = 150): Promise<void> {
  const random = new SeededRandom(seed);
  const model = new Model();
  const requests = new RandomRequests(random, { model, ttls: [1n, 600n] });
  const replicas = conditions.map((one) => new Replica(one, new SeededRandom(random.below(1 << 30))));
  for (const replica of replicas) await replica.start();
  for (let index = 1; index <= entries;) {
    const request = index === 1 ? firstRequest : requests.next();
    const logged = logEntry(request, index);
    if (logged === undefined) continue;
    const keysBefore = model.keyValues.length;
    const expected = model.apply(request.fields, request.depth);
    for (const replica of replicas) {
      const where = `entry ${index}, ${replica.condition.name}`;
      const outcome = await replica.apply(logged).catch((error: Error) => {
        throw new SimulationFailure("members keep running", `${where}: ${error.stack}`);
      });
      const { keys } = replica.state.readLimits;
      const isTooLarge = countKeyValues(expected) > keysBefore + keys;
      const limited = (error: string) => (isTooLarge ? { error } : expected);
      if (outcome) requireEqual("responses", where, [outcome, limited("AppliedWithoutResponse")]);
      requireEqual("revisions", where, [replica.state.store.currentRevision, model.revision]);
      if (!isReadOnly(request)) continue;
      const read = await readWithoutLog(replica, request.fields.txn!);
      requireEqual("reads without the log", where, [read, limited("ResponseTooLarge")]);
    }
    index++;
  }
  await compareFinalState(replicas, model);
}

/** undefined if no member would propose the request. */
function logEntry(request: RandomRequest, index: number): LogEntry | undefined {
  const admission = admit(request);
  if (admission.kind === "invalid") return undefined;
  const place = { index, term: 1, type: EntryType.normal };
  if (admission.kind === "upstream only") {
    const data = nestTxn(request.fields.txn!, request.depth).entry;
    return { entry: { ...place, data }, isFromAppliance: false };
  }
  const header = RequestHeader.create({ id: BigInt(index) });
  const data = encodeEntry(InternalRaftRequest.create({ ...admission.fields, header }));
  return { entry: { ...place, data }, isFromAppliance: true };
}

function isReadOnly({ fields: { txn }, depth }: RandomRequest): boolean {
  if (txn === undefined || depth > 0) return false;
  return [...txn.success, ...txn.failure].every(({ requestRange }) => requestRange !== undefined);
}

async function readWithoutLog(replica: Replica, request: etcdserverpb.TxnRequest): Promise<Outcome> {
  const { state, ranges } = replica;
  const outcome = await replica.respond((largeReads, client) => readTxn({ state, largeReads, client }, request));
  replica.ranges = ranges;
  return outcome;
}

async function compareFinalState(replicas: readonly Replica[], model: Model): Promise<void> {
  const everything = RangeRequest.create({ key: Buffer.of(0), rangeEnd: Buffer.of(0) });
  const readAll = TxnRequest.create({ success: [RequestOp.create({ requestRange: everything })] });
  const { keyValues } = model;
  const leases = [...model.leases].sort().map((id) => {
    const attached = keyValues.filter(({ lease }) => lease === id);
    return [id, ...attached.map(({ key }) => key.toString("latin1"))];
  });
  let firstHashes: unknown;
  for (const replica of replicas) {
    const { name, proposes } = replica.condition;
    const { store, lessor, backend } = replica.state;
    if (!proposes) requireEqual("ranges run only for a waiting client", name, [replica.ranges, 0]);
    const read = await readWithoutLog(replica, readAll);
    const lines = "lines" in read ? read.lines.slice(2) : read;
    requireEqual("keys", name, [lines, keyValues.map(keyValueLine)]);
    const ownLeases = lessor
      .list()
      .sort()
      .map((id) => [id, ...lessor.keysOf(id)]);
    requireEqual("leases", name, [ownLeases, leases]);
    await store.runCompaction();
    // At the compact revision, a member that has not restarted returns the hash from before the compaction.
    const kv = model.revision > model.compactRevision ? await store.hashKv(0) : undefined;
    const hashes = { kv, all: await store.hashAll() };
    firstHashes ??= hashes;
    requireEqual("hashes", name, [hashes, firstHashes]);
    await replica.stop();
    await backend.close();
  }
}

function requireEqual(check: string, where: string, [actual, expected]: readonly unknown[]): void {
  if (isDeepStrictEqual(actual, expected)) return;
  const show = (value: unknown) =>
    JSON.stringify(value, (_, one) => (typeof one === "bigint" ? `${one}` : one)).slice(0, 2_000);
  throw new SimulationFailure(check, `${where}: ${show(actual)}; expected ${show(expected)}`);
}

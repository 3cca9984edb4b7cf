// All leases, and the locks and elections built on them. The API has one call per lease, which would be too many for a
// browser, so the host makes them. Both of etcd's recipes write a key PREFIX/LEASE with the lease's ID in hex. The
// oldest key under a prefix is the holder, and the others wait.
import { setImmediate } from "node:timers/promises";
import { StatusCode, StatusError } from "../../wire/grpc/index.ts";
import type { HttpHandler } from "../../wire/http/index.ts";
import { etcdserverpb, type mvccpb, services } from "../../wire/protobuf/index.ts";
import type { ConsoleLease, ConsoleLeases, ConsoleLeasesRequest, ConsoleLockQueue } from "../contract.ts";
import type { Visitor } from "./console-handler.ts";
import { callGateway } from "./gateway-calls.ts";

const { LeaseLeases, LeaseTimeToLive } = services["etcdserverpb.Lease"];
const { Range } = services["etcdserverpb.KV"];

const readersMax = 16;
const keysShown = 5;
const valueBytesShown = 80;
const waitersShown = 20;

interface Candidate extends Pick<mvccpb.KeyValue, "createRevision"> {
  readonly entry: ConsoleLockQueue["entries"][number];
}

/** Examines every lease, with the visitor's permissions. @throws {StatusError} */
export async function listLeases(
  gateway: HttpHandler,
  { visitor, request: { limit } }: { readonly visitor: Visitor; readonly request: ConsoleLeasesRequest },
): Promise<ConsoleLeases> {
  if (!Number.isSafeInteger(limit) || limit < 1) {
    throw new StatusError(StatusCode.invalidArgument, "expected a positive integer as limit");
  }
  const scan = new LeaseScan(gateway, visitor);
  const ids = await scan.listIds();
  const leases: (ConsoleLease | undefined)[] = [];
  const unread = ids.entries();
  const reader = async (): Promise<void> => {
    for (const [at, id] of unread) leases[at] = await scan.read(id);
  };
  await Promise.all(Array.from({ length: readersMax }, reader)).finally(() => scan.stop());
  const alive = leases.filter((lease) => lease !== undefined);
  const queues = scan.listQueues();
  return {
    leases: alive.slice(0, limit),
    leaseCount: alive.length,
    queues: queues.slice(0, limit),
    queueCount: queues.length,
  };
}

class LeaseScan {
  readonly #gateway: HttpHandler;
  readonly #visitor: Visitor;
  /** By the prefix, with one character per byte. */
  readonly #candidates = new Map<string, Candidate[]>();
  #isStopped = false;

  constructor(gateway: HttpHandler, visitor: Visitor) {
    this.#gateway = gateway;
    // The calls are short, and each would leave a listener on the request.
    this.#visitor = { ...visitor, request: { ...visitor.request, onGone() {} } };
    visitor.request.onGone(() => this.stop());
  }

  stop(): void {
    this.#isStopped = true;
  }

  /** In ascending order, so that rows keep their places. */
  async listIds(): Promise<bigint[]> {
    const { leases } = await callGateway(this.#gateway, { method: LeaseLeases, visitor: this.#visitor });
    return [...BigInt64Array.from(leases, ({ id }) => id).sort()];
  }

  /** Returns undefined if the lease has expired meanwhile. */
  async read(id: bigint): Promise<ConsoleLease | undefined> {
    // A member serves these calls without any I/O, so nothing else would let its other clients run.
    await setImmediate();
    if (this.#isStopped) throw new StatusError(StatusCode.cancelled, "context canceled");
    const request = etcdserverpb.LeaseTimeToLiveRequest.create({ id, keys: true });
    const { ttl, grantedTtl, keys } = await callGateway(this.#gateway, {
      method: LeaseTimeToLive,
      request,
      visitor: this.#visitor,
    });
    if (ttl < 0) return undefined;
    const name = BigInt.asUintN(64, id).toString(16);
    for (const key of keys) {
      if (key.toString("latin1").endsWith(`/${name}`)) await this.#readCandidate(key, key.length - name.length);
    }
    return {
      id: String(id),
      secondsLeft: Number(ttl),
      grantedSeconds: Number(grantedTtl),
      keyCount: keys.length,
      keys: keys
        .toSorted(Buffer.compare)
        .slice(0, keysShown)
        .map((key) => key.toString("base64")),
    };
  }

  async #readCandidate(key: Buffer, prefixBytes: number): Promise<void> {
    const request = etcdserverpb.RangeRequest.create({ key });
    const [found] = (await callGateway(this.#gateway, { method: Range, request, visitor: this.#visitor })).kvs;
    if (found === undefined) return;
    const { createRevision, lease, value } = found;
    const entry = {
      key: key.toString("base64"),
      lease: String(lease),
      value: value.toString("base64", 0, valueBytesShown),
    };
    this.#candidates.getOrInsert(key.toString("latin1", 0, prefixBytes), []).push({ createRevision, entry });
  }

  listQueues(): ConsoleLockQueue[] {
    return [...this.#candidates.keys()].sort().map((prefix) => {
      const candidates = this.#candidates.get(prefix)!.sort((a, b) => a.createRevision - b.createRevision);
      return {
        prefix: Buffer.from(prefix, "latin1").toString("base64"),
        entries: candidates.slice(0, 1 + waitersShown).map(({ entry }) => entry),
        entryCount: candidates.length,
      };
    });
  }
}

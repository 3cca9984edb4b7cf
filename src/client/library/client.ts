import { setMaxListeners } from "node:events";
import { etcdserverpb, services } from "../../wire/protobuf/index.ts";
import { Client as ClusterClient, NamespacedClient } from "../core/index.ts";
import { type ClientOptions as ClusterOptions, parseEndpoint } from "../light/index.ts";
import type { Auth, ClusterLeases, Maintenance, Members, Roles, Users } from "./admin-types.ts";
import { formatLeaseId, parseLeaseId, toBuffer, toWireRange } from "./bytes.ts";
import { Calls, injectedDeps } from "./calls.ts";
import { rejectUnknown } from "./check-options.ts";
import type { ClientOptions } from "./client-options.ts";
import { NamedElection } from "./election.ts";
import { EtcdError } from "./error.ts";
import { toKeyValue } from "./key-value.ts";
import { Leases } from "./lease.ts";
import type { Election, Lease, LeaseOptions, Lock, LockOptions, RegisterOptions, Registration } from "./lease-types.ts";
import { acquire, tryAcquire } from "./lock.ts";
import { ClusterMaintenance } from "./maintenance.ts";
import { createMembersApi } from "./members.ts";
import { put } from "./put.ts";
import { RangeReader } from "./range-reader.ts";
import { register } from "./registration.ts";
import { runAsOwner } from "./run-as-owner.ts";
import { transact } from "./transact.ts";
import type { Operation, Transaction, TransactionResult } from "./transaction-types.ts";
import type {
  Bytes,
  CallOptions,
  DeleteOptions,
  DeleteResult,
  KeyRange,
  KeyValue,
  KeyValues,
  PutOptions,
  PutResult,
  ReadAllOptions,
  ReadOptions,
} from "./types.ts";
import { createAuthApi, createRoles, createUsersApi } from "./users.ts";
import { KeyWatch } from "./watch.ts";
import type { Watch, WatchOptions } from "./watch-types.ts";
import { deleteRequest, deleteResult, putRequest } from "./write-requests.ts";

const { DeleteRange, Range } = services["etcdserverpb.KV"];
const { RangeRequest } = etcdserverpb;
const readOptionNames = ["revision", "serializable"];

/** A client for an etcd cluster. It connects on the first call, and reconnects whenever a connection breaks. */
export class Client implements AsyncDisposable {
  /** Members of the cluster. */
  readonly members: Members;
  readonly maintenance: Maintenance;
  /** All leases in the cluster. Use `lease()` to grant a new one. */
  readonly leases: ClusterLeases;
  readonly auth: Auth;
  readonly users: Users;
  readonly roles: Roles;
  readonly #calls: Calls;
  readonly #leases: Leases;
  readonly #closing = new AbortController();

  /** @throws {TypeError} for an invalid option @throws {Error} if a TLS file cannot be used */
  constructor(options: ClientOptions) {
    const clusterOptions = toClusterOptions(options);
    const prefix = toBuffer(options.namespace ?? "", "namespace");
    const connect = (endpoints: readonly string[]): Calls => {
      if (clusterOptions.tls !== undefined) rejectPlain(endpoints);
      const own = { ...clusterOptions, endpoints };
      return new Calls(
        prefix.length === 0 ? new ClusterClient(own) : new NamespacedClient(own, prefix),
        options.timeoutMs,
      );
    };
    // Each registration listens to it.
    setMaxListeners(0, this.#closing.signal);
    const { endpoints } = clusterOptions;
    const calls = connect(endpoints);
    this.#calls = calls;
    this.#leases = new Leases(calls);
    this.members = createMembersApi(calls);
    this.maintenance = new ClusterMaintenance({ calls, endpoints, connect: (endpoint) => connect([endpoint]) });
    this.leases = createLeasesApi(calls);
    this.auth = createAuthApi(calls);
    this.users = createUsersApi(calls);
    this.roles = createRoles(calls);
  }

  /** Reads a key. Resolves to undefined if the key does not exist. @throws {EtcdError} */
  async get(key: Bytes, options: ReadOptions = {}): Promise<KeyValue | undefined> {
    const { revision = 0, serializable = false } = options;
    const wanted = { key: toBuffer(key, "key"), revision: BigInt(revision), serializable };
    return toKeyValue((await this.#calls.unary(Range, RangeRequest.create(wanted), options, readOptionNames)).kvs[0]);
  }

  /** Reads a key range. Iterate over the result, or call `toArray()`. @throws {EtcdError} during iteration */
  getAll(range: KeyRange, options: ReadAllOptions = {}): KeyValues {
    if (typeof range !== "object" || range instanceof Uint8Array) {
      throw new TypeError("Invalid key range; expected { prefix } or { from, to }");
    }
    return new RangeReader(this.#calls, toWireRange(range), options);
  }

  /** Counts the keys in a range. @throws {EtcdError} */
  async count(range: KeyRange, options: ReadOptions = {}): Promise<number> {
    const { revision = 0, serializable = false } = options;
    const wanted = { revision: BigInt(revision), serializable, countOnly: true };
    const request = RangeRequest.create({ ...toWireRange(range), ...wanted });
    return (await this.#calls.unary(Range, request, options, readOptionNames)).count;
  }

  /** Sets the value of a key. @throws {EtcdError} */
  async put(key: Bytes, value: Bytes, options: PutOptions = {}): Promise<PutResult> {
    return put(this.#calls, putRequest(key, value, options), options);
  }

  /** Deletes a key, or all keys of a range. @throws {EtcdError} */
  async delete(target: Bytes | KeyRange, options: DeleteOptions = {}): Promise<DeleteResult> {
    const response = await this.#calls.unary(DeleteRange, deleteRequest(target, options), options, ["withPrevious"]);
    return deleteResult(response, response.header?.revision ?? 0);
  }

  /**
   * Atomically runs the `do` operations if all conditions hold, and the `else` operations otherwise.
   * @throws {EtcdError}
   */
  transaction<
    const Do extends readonly Operation<unknown>[] = [],
    const Else extends readonly Operation<unknown>[] = [],
  >(transaction: Transaction<Do, Else>, options: CallOptions = {}): Promise<TransactionResult<Do, Else>> {
    return transact(this.#calls, transaction, options);
  }

  /** Watches a key or a range. The watch starts immediately, and is cancelled when the loop over it exits. */
  watch(target: Bytes | KeyRange, options: WatchOptions = {}): Watch {
    return new KeyWatch(this.#calls, target, options);
  }

  /** Grants a lease and keeps it alive until it is closed. @throws {EtcdError} */
  lease(options: LeaseOptions = {}): Promise<Lease> {
    return this.#leases.open(options);
  }

  /**
   * Keeps a key in the cluster until the registration or the client is closed. The key is written again after any
   * outage, and if it is deleted. Resolves after the first write.
   * @throws {EtcdError} if the cluster rejects that write
   */
  async register(key: Bytes, value: Bytes, options: RegisterOptions = {}): Promise<Registration> {
    const parts = { calls: this.#calls, leases: this.#leases, closing: this.#closing.signal };
    return register({ ...parts, key: toBuffer(key, "key"), value: toBuffer(value, "value") }, options);
  }

  /**
   * Waits for the lock, runs the function and releases the lock. The function's signal aborts when the lock is lost.
   * @throws {EtcdError} OWNERSHIP_LOST if the lock was lost before the function finished
   */
  lock<T>(name: string, run: (signal: AbortSignal, lock: Lock) => T | Promise<T>, options?: LockOptions): Promise<T>;
  /** Waits for the lock. The caller must release it. @throws {EtcdError} */
  lock(name: string, options?: LockOptions): Promise<Lock>;
  async lock<T>(
    name: string,
    runOrOptions?: ((signal: AbortSignal, lock: Lock) => T | Promise<T>) | LockOptions,
    options: LockOptions = {},
  ): Promise<T | Lock> {
    const parts = { calls: this.#calls, leases: this.#leases };
    if (typeof runOrOptions !== "function") return acquire(parts, name, runOrOptions ?? {});
    return runAsOwner(await acquire(parts, name, options), runOrOptions, options.signal);
  }

  /** Acquires the lock without waiting. Resolves to undefined if it is already held. @throws {EtcdError} */
  tryLock(name: string, options: LockOptions = {}): Promise<Lock | undefined> {
    return tryAcquire({ calls: this.#calls, leases: this.#leases }, name, options);
  }

  /** Returns the election with this name, to campaign in or to observe. */
  election(name: string): Election {
    return new NamedElection({ calls: this.#calls, leases: this.#leases }, name);
  }

  /** Closes the client: revokes its leases, releases its locks, and cancels its calls and watches. */
  async close(): Promise<void> {
    this.#closing.abort(new EtcdError("the client is closed", { code: "CLOSED", retry: "useless" }));
    await this.#leases.close();
    this.#calls.cluster.close();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.close();
  }
}

/** @throws {TypeError} */
function toClusterOptions(options: ClientOptions): ClusterOptions {
  const endpoints = typeof options?.endpoints === "string" ? [options.endpoints] : options?.endpoints;
  if (!Array.isArray(endpoints) || endpoints.length === 0 || !endpoints.every((one) => typeof one === "string")) {
    throw new TypeError(
      'Cannot create a client: no endpoints; expected { endpoints: "http://host:2379" }, or a list of such strings',
    );
  }
  const { credentials, tls } = options;
  rejectUnknown(options, ["endpoints", "tls", "credentials", "namespace", "timeoutMs"], "the options of a client");
  if (tls !== undefined) {
    rejectUnknown(
      tls,
      ["caFile", "certFile", "keyFile", "ca", "cert", "key", "serverName", "insecureSkipVerify"],
      "tls",
    );
  }
  if (credentials !== undefined) rejectUnknown(credentials, ["user", "password"], "credentials");
  return { endpoints, credentials, tls, probesMembers: true, ...injectedDeps.get(options) };
}

/** @throws {TypeError} */
function rejectPlain(endpoints: readonly string[]): void {
  const plain = endpoints.find((endpoint) => parseEndpoint(endpoint).tls === "never");
  if (plain === undefined) return;
  throw new TypeError(`Cannot use tls with the endpoint "${plain}", which is not encrypted; use https://, or omit tls`);
}

const { LeaseLeases, LeaseRevoke, LeaseTimeToLive } = services["etcdserverpb.Lease"];
const { LeaseLeasesRequest, LeaseRevokeRequest, LeaseTimeToLiveRequest } = etcdserverpb;

function createLeasesApi(calls: Calls): ClusterLeases {
  return {
    async list(options) {
      const { leases } = await calls.unary(LeaseLeases, LeaseLeasesRequest.create(), options);
      return leases.map(({ id }) => formatLeaseId(id)!);
    },
    async get(id, options) {
      const request = LeaseTimeToLiveRequest.create({ id: parseLeaseId(id), keys: true });
      const { grantedTtl, keys, ttl } = await calls.unary(LeaseTimeToLive, request, options);
      if (ttl < 0n) return undefined;
      return { id, leftSeconds: Number(ttl), ttlSeconds: Number(grantedTtl), keys };
    },
    async revoke(id, options) {
      await calls.unary(LeaseRevoke, LeaseRevokeRequest.create({ id: parseLeaseId(id) }), options);
    },
  };
}

import type { Clock } from "../../../platform/base/index.ts";
import {
  NodeSnapshot,
  unixNs,
  V2Error,
  type V2Event,
  type V2Store,
  type V2Watcher,
} from "../../../store/v2store/index.ts";
import type { etcdserverpb } from "../../../wire/protobuf/index.ts";
import type { PasswordQueue } from "../users/password-queue.ts";
import { proposeV2, type V2ProposalDeps } from "./propose-v2.ts";

interface V2Deps extends V2ProposalDeps {
  readonly state: { readonly v2: V2Store };
  readonly clock: Clock;
  readonly passwords: PasswordQueue;
}

/** The v2 store as the API sees it. */
export class MemberV2 {
  readonly #deps: V2Deps;
  /** The time from which the last expiration was computed. It increases strictly. */
  #lastNs = 0n;

  constructor(deps: V2Deps) {
    this.#deps = deps;
  }

  get index(): number {
    return this.#deps.state.v2.index;
  }

  get counts(): V2Store["counts"] {
    return this.#deps.state.v2.counts;
  }

  get passwords(): PasswordQueue {
    return this.#deps.passwords;
  }

  /** Reads from this member's local state. @throws {V2Error} */
  read(...args: Parameters<V2Store["read"]>): NodeSnapshot {
    return this.#deps.state.v2.read(...args);
  }

  /** See `V2Store.peek`. */
  peek(path: string): string | undefined {
    return this.#deps.state.v2.peek(path);
  }

  /** Reads through the log. @throws {V2Error | EtcdError} */
  async readQuorum(request: etcdserverpb.Request): Promise<NodeSnapshot> {
    const result = await this.#propose({ ...request, method: "QGET" });
    if (result instanceof NodeSnapshot) return result;
    throw new Error("Cannot read the v2 store: unexpected result type");
  }

  /** @throws {V2Error | EtcdError} */
  async write(request: etcdserverpb.Request): Promise<V2Event> {
    const result = await this.#propose(request);
    if (result !== undefined && !(result instanceof NodeSnapshot)) return result;
    throw new Error("Cannot write to the v2 store: unexpected result type");
  }

  async #propose(request: etcdserverpb.Request): Promise<V2Event | NodeSnapshot | undefined> {
    const result = await proposeV2(this.#deps, request);
    if (result instanceof V2Error) throw result;
    return result;
  }

  /** @throws {V2Error} */
  watch(watcher: V2Watcher): void {
    this.#deps.state.v2.watch(watcher);
  }

  unwatch(watcher: V2Watcher): void {
    this.#deps.state.v2.unwatch(watcher);
  }

  /**
   * Computes the expiration of a node with this TTL. Each call uses a distinct start time, because implementations may
   * remove nodes with equal expirations in different orders. Very long TTLs overflow as in upstream etcd.
   */
  expirationAfter(ttlSeconds: bigint): bigint {
    const nowNs = unixNs(this.#deps.clock);
    this.#lastNs = nowNs > this.#lastNs ? nowNs : this.#lastNs + 1n;
    return BigInt.asIntN(64, this.#lastNs + BigInt.asIntN(64, ttlSeconds * 1_000_000_000n));
  }
}

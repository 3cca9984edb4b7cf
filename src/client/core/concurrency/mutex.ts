// A lock by the recipe of etcd's Go client (client/v3/concurrency/mutex.go), so that both respect each other's locks:
// under "<name>/" each session has a key "<name>/<its lease in hex>", and the oldest of them holds the lock.
import { etcdserverpb, services } from "../../../wire/protobuf/index.ts";
import type { CallOptions } from "../../light/index.ts";
import { streamLimits } from "../limits.ts";
import { type CancelOptions, claim, createQueueSlot, type QueueSlot } from "./ownership.ts";
import type { Session } from "./session.ts";
import { SessionExpired, waitForTurn } from "./wait-for-turn.ts";

const { DeleteRange } = services["etcdserverpb.KV"];
const { DeleteRangeRequest } = etcdserverpb;

/** The value of a lock's keys. */
const nothing = Buffer.alloc(0);

export class Mutex {
  readonly #slot: QueueSlot;
  #header: etcdserverpb.ResponseHeader | undefined;
  #revision = 0;

  constructor(session: Session, name: string) {
    this.#slot = createQueueSlot(session, name);
  }

  /** The key that exists as long as the lock is held or waited for. */
  get key(): string {
    return this.#slot.key.toString();
  }

  /** Create revision of the key, set after a lock attempt. It increases with each owner. */
  get revision(): number {
    return this.#revision;
  }

  /** Header of the response that granted the lock. */
  get header(): etcdserverpb.ResponseHeader | undefined {
    return this.#header;
  }

  /**
   * Waits until this session has the lock; returns at once if it already has. If it fails, the session leaves the
   * queue, unless it is unknown whether the request to join was executed: then it may keep its place until it is
   * closed.
   * @throws {ClientError} @throws {SessionExpired}
   */
  async lock(time: CancelOptions = {}): Promise<void> {
    const { header, revision, isFirst } = await this.#claim(time);
    if (isFirst) {
      this.#header = header;
      return;
    }
    try {
      this.#header = await waitForTurn({ ...this.#slot, revision }, time);
    } catch (error) {
      if (!(error instanceof SessionExpired)) await this.#leaveQueue();
      throw error;
    }
  }

  /** Whether the lock was free, or already held by this session. @throws {ClientError} */
  async tryLock(time: CancelOptions = {}): Promise<boolean> {
    const { header, isFirst } = await this.#claim(time);
    if (isFirst) this.#header = header;
    else await this.unlock(time);
    return isFirst;
  }

  /** If no server can be reached, the key is deleted when the lease expires. */
  async #leaveQueue(): Promise<void> {
    await this.unlock({ timeoutMs: streamLimits.leaveQueueMs }).catch(() => {});
  }

  /** @throws {ClientError} */
  async unlock(time: CallOptions = {}): Promise<void> {
    const { session, key } = this.#slot;
    await session.client.unary(DeleteRange, DeleteRangeRequest.create({ key }), time);
  }

  async #claim(time: CancelOptions): Promise<{
    readonly header: etcdserverpb.ResponseHeader | undefined;
    readonly revision: number;
    readonly isFirst: boolean;
  }> {
    const { header, revision, oldestRevision } = await claim(this.#slot, nothing, time);
    this.#revision = revision;
    return { header, revision, isFirst: oldestRevision === undefined || oldestRevision === revision };
  }
}

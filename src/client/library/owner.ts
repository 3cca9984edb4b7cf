import { errorMessage } from "../../platform/base/index.ts";
import type { Calls } from "./calls.ts";
import { EtcdError } from "./error.ts";
import type { HeldLease } from "./lease.ts";
import type { Leadership, Lock } from "./lease-types.ts";
import { rereadKey } from "./range-reader.ts";
import { transact } from "./transact.ts";
import { compare, op } from "./transaction.ts";
import type { Condition } from "./transaction-types.ts";
import type { Bytes, CallOptions } from "./types.ts";
import { KeyWatch } from "./watch.ts";

interface Owned {
  /** Describes the lock or leadership in error messages, for example `lock "name"`. */
  readonly what: string;
  readonly lease: HeldLease;
  readonly key: string;
  /** The key's create revision. */
  readonly revision: number;
}

/** Holds a lock or leadership for as long as its key exists and its lease is alive. */
export class Owner implements Lock, Leadership {
  readonly key: string;
  readonly revision: number;
  readonly #calls: Calls;
  readonly #what: string;
  readonly #lease: HeldLease;
  readonly #lost = new AbortController();
  readonly #watch: KeyWatch;
  #isReleased = false;

  constructor(calls: Calls, { key, lease, revision, what }: Owned) {
    this.key = key;
    this.revision = revision;
    this.#calls = calls;
    this.#what = what;
    this.#lease = lease;
    this.#watch = new KeyWatch(calls, key, { fromRevision: revision + 1 });
    const loseWithLease = () => this.#lose(lease.lost.reason);
    if (lease.lost.aborted) loseWithLease();
    else lease.lost.addEventListener("abort", loseWithLease, { once: true });
    this.#followKey().catch((error: unknown) => {
      // The end of the session cancels a pending read, also after a release.
      if (!lease.session.lost.aborted) this.#lose(error);
    });
  }

  get lost(): AbortSignal {
    return this.#lost.signal;
  }

  get isOwned(): Condition {
    return compare(this.key).createRevision("=", this.revision);
  }

  async proclaim(value: Bytes, options: CallOptions = {}): Promise<void> {
    const put = op.put(this.key, value, { lease: this.#lease });
    const wanted = { if: [this.isOwned], do: [put] };
    const { succeeded } = await transact(this.#calls, wanted, options);
    if (succeeded) return;
    this.#lose("its key was deleted");
    throw this.lost.reason;
  }

  /** Also notices an expiry whose timer is late, because the event loop was blocked. @throws {EtcdError} */
  throwIfLost(): void {
    if (!this.#isReleased && this.#lease.session.leftMs() === 0) this.#lose("its lease was not renewed in time");
    this.lost.throwIfAborted();
  }

  async release(): Promise<void> {
    this.#isReleased = true;
    await this.#watch.return();
    await this.#lease.close();
  }

  resign(): Promise<void> {
    return this.release();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.release();
  }

  /** Watches the key: if another client deletes it, the next waiter takes over. */
  async #followKey(): Promise<void> {
    for await (const { type } of this.#watch) {
      if (type === "delete") this.#lose("its key was deleted");
      if (type !== "compacted") continue;
      const current = await rereadKey(this.#calls, this.key, this.#lease.session.lost);
      if (current?.createRevision !== this.revision) this.#lose("its key was deleted");
    }
  }

  #lose(cause: unknown): void {
    if (this.lost.aborted) return;
    const reason = errorMessage(cause);
    const message = `${this.#what} is lost: ${reason}`;
    this.#lost.abort(new EtcdError(message, { code: "OWNERSHIP_LOST", retry: "useless", cause }));
    // The lease is no longer needed.
    this.release().catch(() => {});
  }
}

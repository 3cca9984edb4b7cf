import type { Reservation, Timer } from "../../../platform/base/index.ts";
import { etcdserverpb, services } from "../../../wire/protobuf/index.ts";
import type { Caller } from "../calls/caller.ts";
import { MemberCall } from "../calls/member-call.ts";
import { streamLimits } from "../limits.ts";
import type { MemberPool } from "../members/member-pool.ts";

const { Range } = services["etcdserverpb.KV"];

interface RevertOptions extends Caller {
  readonly memory: Reservation;
  /** A key that the caller watches, and so may read. */
  readonly key: Buffer;
  /** The cluster has had this revision. */
  readonly seenRevision: number;
  /** The latest revision of the member that was found below it. */
  readMemberRevision(): number;
  onReverted(revision: number): void;
}

/**
 * Finds out whether a member below a revision only lags, or the whole cluster has gone back, as after its machines
 * were reverted to snapshots. The client library has the same rule: docs/reference/failover.md#restores.
 */
export class RevertCheck {
  readonly #pool: MemberPool;
  readonly #options: RevertOptions;
  #attempt: MemberCall | Timer | undefined;
  #isOver = false;

  constructor(pool: MemberPool, options: RevertOptions) {
    this.#pool = pool;
    this.#options = options;
    this.#read();
  }

  cancel(): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#attempt?.cancel();
  }

  #read(): void {
    const { session, metadata, memory, key, seenRevision, readMemberRevision, onReverted } = this.#options;
    if (this.#isOver || readMemberRevision() >= seenRevision) return;
    const read = etcdserverpb.RangeRequest.create({ key: key.length > 0 ? key : Buffer.of(0), countOnly: true });
    const request = { session, metadata, memory, path: Range.path, message: Range.request.encode(read) };
    this.#attempt = new MemberCall(this.#pool, request, {
      onMessage: (message) => {
        const { revision } = Range.response.decode(message as Buffer).header!;
        this.#isOver = true;
        if (revision < seenRevision) onReverted(revision);
      },
      onEnd: () => {
        if (!this.#isOver) this.#attempt = this.#pool.clock.after(streamLimits.revertRetryMs, () => this.#read());
      },
    });
  }
}

import { backoffMs } from "../../../client/policy/index.ts";
import { etcdErrors, type MonotonicMs, type Reservation } from "../../../platform/base/index.ts";
import { StatusCode, StatusError } from "../../../wire/grpc/index.ts";
import { services } from "../../../wire/protobuf/index.ts";
import type { Caller } from "../calls/caller.ts";
import type { StreamFailure } from "../calls/member-stream.ts";
import { methodAt } from "../calls/methods.ts";
import { memberLimits } from "../limits.ts";
import { chooseLane, type MemberLink } from "../members/member-link.ts";
import type { MemberPool } from "../members/member-pool.ts";

const watchMethod = methodAt(services["etcdserverpb.Watch"].Watch.path);

export interface ConnectorDeps {
  readonly pool: MemberPool;
  /** Returns further metadata for each stream to a member, for a proxy that logs in for its clients. */
  readonly authorize?: (() => Promise<Caller["metadata"]>) | undefined;
  /** Streams wait for the cluster however long it takes, instead of failing with Unavailable. */
  readonly outlastsOutages: boolean;
}

interface ConnectedFeed {
  readonly caller: Caller;
  readonly memory: Reservation;
  begin(link: MemberLink, metadata: Caller["metadata"]): void;
  fail(error: StatusError): void;
}

/** Finds a member for a feed, at its start and after each failure that another attempt may cure. */
export class FeedConnector {
  readonly #deps: ConnectorDeps;
  readonly #feed: ConnectedFeed;
  #cancel: (() => void) | undefined;
  #failures = 0;
  /** Since when no member has accepted the stream; undefined while one has. */
  #searchingSinceMs: MonotonicMs | undefined;
  #isStopped = false;

  constructor(deps: ConnectorDeps, feed: ConnectedFeed) {
    this.#deps = deps;
    this.#feed = feed;
  }

  /** The feed begins in a later tick. */
  connect(): void {
    const { clock, fraction } = this.#deps.pool;
    const run = (): void => void this.#acquire().catch((error: StatusError) => this.#feed.fail(error));
    this.#searchingSinceMs ??= clock.monotonicMs();
    if (this.#failures <= 1) run();
    else {
      const timer = clock.after(backoffMs(this.#failures - 1, fraction()), run);
      this.#cancel = () => timer.cancel();
    }
  }

  noteAccepted(): void {
    this.#failures = 0;
    this.#searchingSinceMs = undefined;
  }

  /** @param isEstablished - whether the clients regard their streams as open */
  reconnect({ kind, message }: StreamFailure, { member }: MemberLink, isEstablished: boolean): void {
    const { pool, outlastsOutages } = this.#deps;
    const hasAlternative = kind !== "status" || pool.leave(this.#feed.caller.session, member);
    const searchedMs = pool.clock.monotonicMs() - (this.#searchingSinceMs ?? Number.NEGATIVE_INFINITY);
    // During an election, a member rejects a new stream that requires a leader, but keeps an open one.
    const waits =
      message === etcdErrors.NoLeader.message ? isEstablished && searchedMs < memberLimits.electionMs : outlastsOutages;
    if ((++this.#failures < memberLimits.attemptsMax && hasAlternative) || waits) this.connect();
    else this.#feed.fail(new StatusError(StatusCode.unavailable, message));
  }

  stop(): void {
    this.#isStopped = true;
    this.#cancel?.();
  }

  async #acquire(): Promise<void> {
    const { pool, authorize, outlastsOutages } = this.#deps;
    const { caller, memory } = this.#feed;
    const metadata = [...caller.metadata, ...((await authorize?.()) ?? [])];
    if (this.#isStopped) return;
    const request = { session: caller.session, lane: chooseLane(memory), method: watchMethod };
    this.#cancel = pool.acquire(request, (link, limit) => {
      if (link !== undefined) this.#feed.begin(link, metadata);
      else if (outlastsOutages && limit === undefined && !pool.isStopped) this.connect();
      else this.#feed.fail(new StatusError(StatusCode.unavailable, limit ?? pool.formatNoMemberError()));
    });
  }
}

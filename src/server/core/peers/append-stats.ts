import type { Clock, MonotonicMs, WallMs } from "../../../platform/base/index.ts";
import { type Message, MessageType } from "../../../raft/index.ts";

interface Append {
  readonly type: Message["type"];
  readonly entries: readonly { readonly data: Buffer | undefined }[];
}

/** Number of recent requests used to compute the rate. */
const rateRequests = 200;
const rateMs = 1_000;

/** The request rate, as upstream etcd computes it. */
interface Rate {
  readonly requestsPerSecond: number;
  readonly bytesPerSecond: number;
}

class Traffic {
  readonly #last: { readonly atMs: MonotonicMs; readonly bytes: number }[] = [];
  count = 0;

  add(atMs: MonotonicMs, { entries }: Append): void {
    const bytes = entries.reduce((sum, { data }) => sum + (data?.length ?? 0), 0);
    this.count++;
    this.#last.push({ atMs, bytes });
    if (this.#last.length > rateRequests) this.#last.shift();
  }

  rate(nowMs: MonotonicMs): Rate {
    const [first] = this.#last;
    const last = this.#last.at(-1);
    if (first === undefined || last === undefined || nowMs - last.atMs > rateMs) return noRate;
    const seconds = (last.atMs - first.atMs) / 1_000;
    if (seconds === 0) return noRate;
    const bytes = this.#last.reduce((sum, one) => sum + one.bytes, 0);
    return { requestsPerSecond: this.#last.length / seconds, bytesPerSecond: bytes / seconds };
  }
}

const noRate: Rate = { requestsPerSecond: 0, bytesPerSecond: 0 };

/** Appends to one follower: response counts and latency. */
class FollowerStats {
  readonly #waitingSinceMs: MonotonicMs[] = [];
  failures = 0;
  successes = 0;
  currentMs = 0;
  averageMs = 0;
  maximumMs = 0;
  minimumMs: number | undefined;
  #averageSquare = 0;

  get standardDeviationMs(): number {
    return Math.sqrt(Math.max(0, this.#averageSquare - this.averageMs ** 2));
  }

  sent(atMs: MonotonicMs): void {
    if (this.#waitingSinceMs.length < rateRequests) this.#waitingSinceMs.push(atMs);
  }

  answered(atMs: MonotonicMs): void {
    const sinceMs = this.#waitingSinceMs.shift();
    if (sinceMs === undefined) return;
    const tookMs = atMs - sinceMs;
    const before = this.successes++;
    this.currentMs = tookMs;
    this.maximumMs = Math.max(this.maximumMs, tookMs);
    this.minimumMs = Math.min(this.minimumMs ?? tookMs, tookMs);
    this.averageMs = (this.averageMs * before + tookMs) / this.successes;
    this.#averageSquare = (this.#averageSquare * before + tookMs ** 2) / this.successes;
  }

  failed(): void {
    this.failures++;
    this.#waitingSinceMs.length = 0;
  }
}

/** Statistics of the appends between members, for /v2/stats. Nothing is counted before `begin`. */
export class AppendStats {
  readonly sent = new Traffic();
  readonly received = new Traffic();
  readonly #followers = new Map<bigint, FollowerStats>();
  readonly #clock: Clock;
  #isOn = false;
  #leader = 0n;
  #leaderSinceMs: WallMs;
  readonly startedMs: WallMs;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.startedMs = clock.wallMs();
    this.#leaderSinceMs = this.startedMs;
  }

  begin(): void {
    this.#isOn = true;
  }

  /** The last known leader, even while there is none. 0n until the first one is known. */
  get leader(): { readonly id: bigint; readonly sinceMs: WallMs } {
    return { id: this.#leader, sinceMs: this.#leaderSinceMs };
  }

  leaderChanged(id: bigint): void {
    if (id === 0n || id === this.#leader) return;
    this.#leader = id;
    this.#leaderSinceMs = this.#clock.wallMs();
  }

  follower(id: bigint): FollowerStats {
    let stats = this.#followers.get(id);
    if (stats === undefined) {
      stats = new FollowerStats();
      this.#followers.set(id, stats);
    }
    return stats;
  }

  send(messages: readonly Message[]): void {
    if (!this.#isOn) return;
    const nowMs = this.#clock.monotonicMs();
    for (const message of messages) {
      if (message.type !== MessageType.app) continue;
      this.sent.add(nowMs, message);
      this.follower(message.to).sent(nowMs);
    }
  }

  receive(message: Append & { readonly from: bigint }): void {
    if (!this.#isOn) return;
    const nowMs = this.#clock.monotonicMs();
    if (message.type === MessageType.app) this.received.add(nowMs, message);
    else if (message.type === MessageType.appResp) this.follower(message.from).answered(nowMs);
  }

  unreachable(id: bigint): void {
    if (this.#isOn) this.follower(id).failed();
  }

  rates(): { readonly sent: Rate; readonly received: Rate } {
    const nowMs = this.#clock.monotonicMs();
    return { sent: this.sent.rate(nowMs), received: this.received.rate(nowMs) };
  }
}

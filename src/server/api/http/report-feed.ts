// The member's side of wire/http/proxy-protocol.ts.
import { type Clock, type ProxyContacts, proxyField, type Random, sleep } from "../../../platform/base/index.ts";
import {
  type ClusterReport,
  encodeClusterReport,
  type HttpRequest,
  type HttpResponse,
  methodNotAllowed,
  pushLimits,
  textResponse,
} from "../../../wire/http/index.ts";

/** The interval at which the report is checked for changes, and the lines that are due are sent. */
const tickMs = 250;
const readIntervalMs = 1_500;
const readOverdueMs = 2_000;
/** A slice is counted and not timed, because the sockets are written after it. */
const linesPerSlice = 128;

/** Without the last field, nginx would hold the lines back until its buffer is full. */
const headers = { "Content-Type": "application/json", "Cache-Control": "no-store", "X-Accel-Buffering": "no" };
const heartbeat = Buffer.from("\n");

interface FeedDeps {
  readonly clock: Clock;
  readonly random: Pick<Random, "below">;
  readonly contacts: ProxyContacts;
  report(): Promise<ClusterReport>;
  readLinearizably(): Promise<void>;
}

interface EncodedReport {
  readonly line: Buffer;
  /** The fields whose changes are pushed. */
  readonly essence: string;
}

/** It has deadlines instead of a queue, so nothing accumulates while it does not read. */
interface Subscriber {
  sentEssence: string | undefined;
  reportAtMs: number;
  heartbeatAtMs: number;
  readonly endAtMs: number;
  /** Set while the stream waits for its next line. Undefined as the line ends the stream. */
  send: ((line: Buffer | undefined) => void) | undefined;
  readonly releaseContact: () => void;
}

/** Serves `/cluster`. All streams share one report and one linearizable read, and nothing runs without a stream. */
export class ReportFeed {
  readonly #deps: FeedDeps;
  readonly #subscribers = new Set<Subscriber>();
  #latest: EncodedReport | undefined;
  #isRunning = false;
  #isRefreshing = false;
  #isStopped = false;
  #read = { startMs: Number.NEGATIVE_INFINITY, isPending: false };
  #isStalled = false;

  constructor(deps: FeedDeps) {
    this.#deps = deps;
  }

  async handle(request: HttpRequest): Promise<HttpResponse> {
    const { method, query, peer } = request;
    if (method !== "GET") return methodNotAllowed("GET");
    if (query.has("follow")) {
      if (this.#isStopped) return textResponse(503, "the member is stopping\n");
      request.memory.isEssential = true;
      return { status: 200, headers, body: this.#stream(request) };
    }
    this.#deps.contacts.record(request.headers.get(proxyField), peer);
    const isLinearizable = query.has("linearizable");
    if (isLinearizable && !(await this.#tryRead())) return textResponse(503, "the linearizable read failed\n");
    return { status: 200, headers, body: encodeClusterReport(await this.#report()) };
  }

  /** Ends all streams, so that they do not delay a graceful stop. */
  stop(): void {
    this.#isStopped = true;
    for (const subscriber of this.#subscribers) this.#end(subscriber);
  }

  async *#stream(request: HttpRequest): AsyncGenerator<Buffer> {
    if (this.#isStopped) return;
    const subscriber = this.#subscribe(request);
    request.onGone(() => this.#end(subscriber));
    if (!this.#isRunning) void this.#run();
    while (this.#subscribers.has(subscriber)) {
      const line = await new Promise<Buffer | undefined>((resolve) => {
        subscriber.send = resolve;
        this.#sendIfDue(subscriber, this.#deps.clock.monotonicMs());
      });
      if (line !== undefined) yield line;
    }
  }

  /** The deadlines are random, because a whole fleet connects at once after a restart. */
  #subscribe({ headers, peer, query }: HttpRequest): Subscriber {
    const { clock, random, contacts } = this.#deps;
    const { reportMs, heartbeatMs, streamMs } = pushLimits;
    const nowMs = clock.monotonicMs();
    // The last entry is the proxy's own, also in a request that it forwards.
    const processId = headers.get("via")?.split(" ").at(-1)?.slice(0, 32);
    const subscriber = {
      sentEssence: undefined,
      reportAtMs: nowMs + random.below(reportMs - tickMs),
      heartbeatAtMs: query.has("heartbeat") ? nowMs + random.below(heartbeatMs - tickMs) : Number.POSITIVE_INFINITY,
      endAtMs: nowMs + 0.75 * streamMs + random.below(streamMs / 2),
      send: undefined,
      releaseContact: contacts.hold(headers.get(proxyField), { ...peer, processId }),
    };
    this.#subscribers.add(subscriber);
    return subscriber;
  }

  #end(subscriber: Subscriber): void {
    if (!this.#subscribers.delete(subscriber)) return;
    subscriber.releaseContact();
    subscriber.send?.(undefined);
  }

  /** Heartbeats wait neither for the read nor for the report, which needs the disk. */
  async #run(): Promise<void> {
    this.#isRunning = true;
    while (this.#subscribers.size > 0) {
      const tick = sleep(this.#deps.clock, tickMs);
      void this.#checkReads();
      if (!this.#isRefreshing) await Promise.race([this.#refresh(), tick]);
      await this.#sendDue();
      await tick;
    }
    [this.#isRunning, this.#isStalled, this.#latest] = [false, false, undefined];
  }

  /** A stalled member reads at every tick, until a read succeeds in time. */
  async #checkReads(): Promise<void> {
    const { clock } = this.#deps;
    const startMs = clock.monotonicMs();
    const elapsedMs = startMs - this.#read.startMs;
    if (this.#read.isPending) this.#isStalled ||= elapsedMs >= readOverdueMs;
    else if (this.#isStalled || elapsedMs >= readIntervalMs) {
      this.#read = { startMs, isPending: true };
      const isTimely = (await this.#tryRead()) && clock.monotonicMs() - startMs < readOverdueMs;
      this.#read.isPending = false;
      this.#isStalled = this.#isRunning && !isTimely;
    }
  }

  #tryRead(): Promise<boolean> {
    return this.#deps.readLinearizably().then(
      () => true,
      () => false,
    );
  }

  async #report(): Promise<ClusterReport> {
    return {
      ...(await this.#deps.report()),
      canPush: true,
      keepsSharedCandidates: true,
      ...(this.#isStalled && { isStalled: true }),
    };
  }

  async #refresh(): Promise<void> {
    this.#isRefreshing = true;
    // The backend cannot be read while a snapshot replaces it. If the failure lasts, proxies miss the reports.
    const report = await this.#report().catch(() => undefined);
    this.#isRefreshing = false;
    if (report === undefined || !this.#isRunning) this.#latest = undefined;
    else {
      const essence = encodeClusterReport({ ...report, committed: 0, applied: 0, revision: 0 });
      // Keeping an equal string lets the subscribers' copies be compared by identity.
      const known = this.#latest?.essence;
      const line = Buffer.from(`${encodeClusterReport(report)}\n`);
      this.#latest = { line, essence: essence === known ? known : essence };
    }
  }

  async #sendDue(): Promise<void> {
    const { clock } = this.#deps;
    const nowMs = clock.monotonicMs();
    let lines = 0;
    for (const subscriber of this.#subscribers) {
      if (nowMs >= subscriber.endAtMs) this.#end(subscriber);
      else if (!this.#sendIfDue(subscriber, nowMs)) continue;
      if (++lines % linesPerSlice === 0) await clock.yield();
    }
  }

  /** A change leaves the deadlines as they are, so that they stay spread. They are rounded to the nearest tick. */
  #sendIfDue(subscriber: Subscriber, nowMs: number): boolean {
    const { send, sentEssence, reportAtMs, heartbeatAtMs } = subscriber;
    const latest = this.#latest;
    const hasReport = latest !== undefined && (latest.essence !== sentEssence || nowMs >= reportAtMs);
    if (send === undefined || (!hasReport && nowMs < heartbeatAtMs)) return false;
    if (hasReport) {
      subscriber.sentEssence = latest.essence;
      if (nowMs >= reportAtMs) subscriber.reportAtMs = nowMs + pushLimits.reportMs - tickMs / 2;
    } else subscriber.heartbeatAtMs = nowMs + pushLimits.heartbeatMs - tickMs / 2;
    subscriber.send = undefined;
    send(hasReport ? latest.line : heartbeat);
    return true;
  }
}

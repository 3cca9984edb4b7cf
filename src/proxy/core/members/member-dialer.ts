import type { Duplex } from "node:stream";
import type { CallLimit } from "../../../client/policy/index.ts";
import { errorMessage, type MonotonicMs, type Timer } from "../../../platform/base/index.ts";
import { memberLimits } from "../limits.ts";
import type { Member, MemberDeps } from "./member.ts";
import { type Lane, MemberLink } from "./member-link.ts";

interface DialerEvents {
  opened(link: MemberLink): void;
  /** A dial has failed, or a connection accepts no more requests. */
  failed(url: string, reason: string): void;
  /** Every connection is dead. */
  dead(reason: string): void;
  findHealthy(limit: CallLimit): Promise<MemberLink>;
}

/** Begins the reason of a failure. This is all that a client sees of the rejection of its certificate. */
export const closedAfterHandshake = "the member closed the connection after the TLS handshake";

const loopback = /^\w+:\/\/(localhost|127\.0\.0\.1|\[::1\])([:/]|$)/;

/** Keeps the connections to one member: tries its URLs in turn, redials, and adds connections for lanes. */
export class MemberDialer {
  /** The connections that accept requests, the oldest first. */
  links: readonly MemberLink[] = [];
  readonly #member: Member;
  readonly #deps: MemberDeps;
  readonly #events: DialerEvents;
  readonly #urls: readonly string[];
  /** Includes the connections that are in their handshake or finish their last requests. */
  readonly #unclosed = new Set<MemberLink>();
  /** The pending dials by URL. One that is late has been reported as failed, but is used if it still succeeds. */
  readonly #dials = new Map<string, { isLate: boolean; timer: Timer | undefined }>();
  #url: string;
  /** The failures since the member last responded on a new connection. */
  #failures = 0;
  /** If the last additional connection has failed, the time from which to try another. */
  #refusesUntilMs: MonotonicMs | undefined;
  #redial: { readonly dueMs: MonotonicMs; readonly timer: Timer } | undefined;
  #soonMs: MonotonicMs = 0;
  #isStopped = false;

  constructor(member: Member, deps: MemberDeps, events: DialerEvents) {
    this.#member = member;
    this.#deps = deps;
    this.#events = events;
    // Many members also advertise a loopback URL, which on another host is this proxy or another member.
    this.#urls = member.urls.toSorted((a, b) => Number(loopback.test(a)) - Number(loopback.test(b)));
    this.#url = this.#urls[0]!;
    this.#dial("common");
  }

  get url(): string {
    return this.#url;
  }

  get isDialling(): boolean {
    return this.#dials.get(this.#url)?.isLate === false;
  }

  /**
   * Returns a connection with room for a request, or opens one and returns undefined. Lanes share a connection if the
   * member accepts no other. Renewals also do so during the dial, because they cannot wait.
   */
  link(lane: Lane): MemberLink | undefined {
    for (const link of this.links) if (link.lane === lane && link.connection.hasRoom && !link.isSilent) return link;
    const mayGrow = this.links.length > 0 && this.#count(lane) < memberLimits.connectionsMax;
    if (mayGrow && this.#deps.clock.monotonicMs() >= (this.#refusesUntilMs ?? 0)) this.#dial(lane);
    const free = this.links.filter(({ connection }) =>
      lane === "streams" ? connection.isHalfFree : connection.hasRoom,
    );
    const shared = free.find(({ isSilent }) => !isSilent);
    if (!mayGrow || this.#refusesUntilMs !== undefined) return shared ?? free[0];
    return lane === "renewals" ? shared : undefined;
  }

  /** Like `link`, for a request that may stay open for ever. These leave half of their lane's streams to calls. */
  linkForStream(lane: Lane): MemberLink | undefined {
    const link = this.link(lane);
    return link === undefined || link.connection.isHalfFree ? link : this.link("streams");
  }

  /** Describes the limit if all connections that a lane can get are full. */
  formatLimit(lane: Lane): string | undefined {
    const mayGrow = this.#count(lane) < memberLimits.connectionsMax && this.#refusesUntilMs === undefined;
    const own = this.links.filter((link) => link.lane === lane);
    if (mayGrow || this.links.length === 0 || own.some(({ connection }) => connection.hasRoom)) return undefined;
    const limit = `it allows ${this.links[0]!.connection.streamsMax} on each connection (--max-concurrent-streams)`;
    return `etcdproxy: too many streams to ${this.#url}: ${limit}, and ${this.links.length} connections are open`;
  }

  /** The member has responded at the URL in use, and belongs to the cluster. */
  confirm(): void {
    this.#failures = 0;
  }

  /** Shortens the failure wait, because no other member can serve. */
  redialSoon(): void {
    if (this.#redial !== undefined && this.#soonMs < this.#redial.dueMs) this.#redialAt(this.#soonMs);
  }

  redialNow(): void {
    if (this.links.length === 0) this.#dial("common");
  }

  /** Opens no more connections, and closes the present ones after their requests. */
  stop(): void {
    this.#isStopped = true;
    this.#redial?.timer.cancel();
    this.#redial = undefined;
    for (const { timer } of this.#dials.values()) timer?.cancel();
    this.#dials.clear();
    for (const { connection } of [...this.#unclosed]) connection.leave();
  }

  closeAll(reason: string): void {
    for (const link of [...this.#unclosed]) link.giveUp(reason);
  }

  #count(lane: Lane): number {
    return this.links.filter((link) => link.lane === lane).length;
  }

  #dial(lane: Lane): void {
    const url = this.#url;
    if (this.#isStopped || this.#dials.has(url)) return;
    const { clock, dialTimeoutMs } = this.#deps;
    const dial = { isLate: false, timer: undefined as Timer | undefined };
    const isAdditional = this.links.length > 0;
    let link: MemberLink | undefined;
    this.#dials.set(url, dial);
    const finish = (): boolean => {
      dial.timer?.cancel();
      return this.#dials.get(url) === dial && this.#dials.delete(url);
    };
    const fail = (reason: string): void => {
      if (!finish()) return;
      link?.connection.destroy(reason);
      this.#failed(url, reason);
    };
    const onLate = (): void => {
      const reason = `no connection within ${dialTimeoutMs} ms`;
      dial.isLate = true;
      dial.timer = clock.after(Math.max(0, memberLimits.lateDialMs - dialTimeoutMs), () => fail(reason));
      this.#failed(url, reason);
    };
    const onReady = (): void => {
      if (!finish() || (!isAdditional && this.links.length > 0)) link!.close();
      else this.#opened(link!);
    };
    if (dialTimeoutMs > 0) dial.timer = clock.after(dialTimeoutMs, onLate);
    this.#deps.dial(url).then(
      (socket) => {
        if (this.#dials.get(url) !== dial) socket.on("error", () => {}).destroy();
        else link = this.#handshake(socket, { url, lane, onReady, fail });
      },
      (error: unknown) => fail(errorMessage(error)),
    );
  }

  #handshake(
    socket: Duplex,
    dial: { url: string; lane: Lane; onReady(): void; fail(reason: string): void },
  ): MemberLink {
    const link: MemberLink = new MemberLink(socket, {
      ...dial,
      member: this.#member,
      deps: this.#deps,
      findHealthy: this.#events.findHealthy,
      onClosed: () => {
        this.#unclosed.delete(link);
        if (!this.#isStopped) link.endBeside();
      },
      onLeaving: (reason) => {
        if (!this.links.includes(link))
          return dial.fail("encrypted" in socket ? `${closedAfterHandshake}: ${reason}` : reason);
        this.links = this.links.filter((other) => other !== link);
        if (this.links.length === 0) this.#failed(dial.url, reason);
      },
      onSilent: () => this.#probeAll(),
      onDead: (reason) => {
        if (this.links.every(({ liveness }) => liveness.isWaiting)) this.#events.dead(reason);
        else link.giveUp(reason);
        this.#probeAll();
      },
    });
    this.#unclosed.add(link);
    return link;
  }

  /** Idle connections are not monitored, and would hide that the whole member is silent. */
  #probeAll(): void {
    for (const link of this.links) void link.makesProgress();
  }

  #opened(link: MemberLink): void {
    this.#redial?.timer.cancel();
    this.#redial = this.#refusesUntilMs = undefined;
    this.#url = link.endpoint;
    this.links = [...this.links, link];
    this.#events.opened(link);
  }

  #failed(url: string, reason: string): void {
    if (this.#isStopped) return;
    const { clock, failureWaitMs, fraction } = this.#deps;
    const { redialMs, redialMsMax } = memberLimits;
    const nowMs = clock.monotonicMs();
    const jitter = 1 - fraction() / 2;
    if (this.links.length > 0) this.#refusesUntilMs = nowMs + redialMsMax * jitter;
    else {
      this.#url = this.#urls[(this.#urls.indexOf(url) + 1) % this.#urls.length]!;
      const rounds = ++this.#failures / this.#urls.length;
      this.#soonMs = nowMs + Math.min(redialMs * 2 ** (rounds - 1), redialMsMax) * jitter;
      // The pause follows only after every URL has failed.
      this.#redialAt(Number.isInteger(rounds) ? nowMs + Math.max(failureWaitMs, redialMs) * (2 - jitter) : nowMs);
    }
    this.#events.failed(url, reason);
  }

  #redialAt(dueMs: MonotonicMs): void {
    const { clock } = this.#deps;
    this.#redial?.timer.cancel();
    const timer = clock.after(Math.max(0, dueMs - clock.monotonicMs()), () => {
      this.#redial = undefined;
      this.#url = [this.#url, ...this.#urls].find((url) => !this.#dials.has(url)) ?? this.#url;
      this.redialNow();
    });
    this.#redial = { dueMs, timer };
  }
}

// Chooses the member for the next call. Calls stay with one member until it fails or stalls. Then the others are tried
// in their order, overlapping so that a silent one costs only a short delay, and the first that makes progress is used.
import { assert } from "../../platform/base/index.ts";
import { CallLimit, type ClientDeps } from "./call-limit.ts";
import { ClientError, canceledError, closedError } from "./client-error.ts";
import { ConnectionMonitor, type ConnectionUse, type MemberConnection } from "./connection-monitor.ts";
import { policyLimits } from "./limits.ts";
import { backoffMs } from "./retry-rules.ts";
import { Status } from "./status.ts";

interface SelectorOptions<C> {
  readonly deps: ClientDeps;
  readonly endpoints: readonly string[];
  /** With "fail", a call dials each endpoint once and at once. Its caller then sets the pace of the redials. */
  readonly whenUnreachable: "wait" | "fail";
  /** Connects to the endpoint at this position, within a timeout of its own. @throws {ClientError} */
  dial(at: number, limit: CallLimit): Promise<C>;
  /** Makes a request that needs a quorum. Without it, a member that accepts a connection counts as healthy. */
  readonly probe: ((connection: C, limit: CallLimit) => Promise<unknown>) | undefined;
}

/** The state of one endpoint. Concurrent calls share its dial and its backoff. */
interface MemberPath<C extends MemberConnection> {
  monitor: ConnectionMonitor<C> | undefined;
  dialling: Promise<ConnectionMonitor<C>> | undefined;
  failedDials: number;
  nextDialMs: number;
  silenceMs: number;
}

/** What a search demands of a member. With "progress if any", it settles for a connection if none makes progress. */
type Requirement = "connection" | "progress if any" | "progress";

export class MemberSelector<C extends MemberConnection> {
  readonly #options: SelectorOptions<C>;
  readonly #paths: readonly MemberPath<C>[];
  /** All connections that are not closed, including replaced ones that are still in use. */
  readonly #monitors = new Map<C, ConnectionMonitor<C>>();
  /** Ends when the selector is closed. */
  readonly #life: CallLimit;
  /** The position of the member in use, or where the next search starts. */
  #preferred = 0;
  /** Whether the member in use has failed, and its successor is not chosen yet. */
  #isFailingOver = false;
  #lastDialError: ClientError | undefined;

  constructor(options: SelectorOptions<C>) {
    assert(options.endpoints.length > 0, "a client has an endpoint");
    this.#options = options;
    this.#life = new CallLimit(options.deps, {});
    this.#paths = options.endpoints.map(() => ({
      monitor: undefined,
      dialling: undefined,
      failedDials: 0,
      nextDialMs: 0,
      silenceMs: policyLimits.silenceMs,
    }));
  }

  /**
   * Returns an open connection, and dials if necessary.
   * @throws {ClientError} when the limit is reached or, with `whenUnreachable: "fail"`, when no endpoint accepts a
   *   connection. Its cause is the last dial error.
   */
  async reach(limit: CallLimit): Promise<C> {
    const { monitor } = this.#paths[this.#preferred]!;
    if (!this.#isFailingOver && monitor?.isUsable === true) return monitor.connection;
    const isFirst = monitor === undefined && !this.#isFailingOver;
    return this.#search(limit, isFirst || this.#paths.length === 1 ? "connection" : "progress if any");
  }

  /** Registers a call or a stream, which keeps the connection open and monitored. @returns a function to end the use */
  use(connection: C, use: ConnectionUse): () => void {
    return this.#monitors.get(connection)?.add(use) ?? (() => {});
  }

  /** Reports the error of a call. If the member may be at fault, the next call tries others first. */
  failed(connection: C, error: ClientError): void {
    if (!error.isTransient) return;
    this.#avoidConnection(connection);
    // A call with a short timeout ends before it is overdue, and would never reveal a dead connection.
    if (error.code === Status.deadlineExceeded) void this.#monitors.get(connection)?.makesProgress();
  }

  /** Moves everything that can be repeated to another connection, for a caller that cannot wait for a probe. */
  abandon(connection: C): void {
    this.#avoidConnection(connection);
    this.#monitors.get(connection)?.abandon();
  }

  close(): void {
    this.#life.end(closedError());
    for (const monitor of [...this.#monitors.values()]) monitor.close();
  }

  /** A connection that was replaced says nothing about its successor. */
  #avoidConnection(connection: C): void {
    if (this.#paths[this.#preferred]!.monitor?.connection !== connection) return;
    this.#preferred = (this.#preferred + 1) % this.#paths.length;
    this.#isFailingOver = true;
  }

  async #search(callLimit: CallLimit, requirement: Requirement): Promise<C> {
    const limit = callLimit.within();
    try {
      const at = await limit.race(this.#race(limit, requirement));
      this.#preferred = at;
      this.#isFailingOver = false;
      this.#lastDialError = undefined;
      return this.#paths[at]!.monitor!.connection;
    } catch (error) {
      if (limit.error === undefined) throw error;
      const { code, message } = limit.error;
      throw new ClientError({ code, message, cause: this.#lastDialError ?? limit.error });
    } finally {
      limit.end(canceledError());
    }
  }

  /** Tries every endpoint again and again until the limit ends. @returns the position of the first that qualifies */
  #race(limit: CallLimit, requirement: Requirement): Promise<number> {
    const { deps, whenUnreachable } = this.#options;
    const order = this.#paths.map((_, n) => (this.#preferred + n) % this.#paths.length);
    const isSingleRound = whenUnreachable === "fail" && requirement !== "progress";
    return new Promise((resolve, reject) => {
      let needsProgress = requirement !== "connection";
      let started = 0;
      let failed = 0;
      const settleForConnection = (): void => {
        if (requirement !== "progress if any") return;
        needsProgress = false;
        const at = order.find((at) => this.#paths[at]!.monitor?.isUsable === true);
        if (at !== undefined) resolve(at);
      };
      const qualifies = async (at: number): Promise<boolean> => {
        const monitor = await this.#connect(at, { limit, backsOff: !isSingleRound });
        return monitor !== undefined && (!needsProgress || (await limit.race(monitor.makesProgress())));
      };
      const tryEndpoint = async (n: number): Promise<void> => {
        for (let failures = 1; !(await qualifies(order[n]!)); failures++) {
          start(n + 1);
          if (failures === 1 && ++failed === order.length) settleForConnection();
          if (isSingleRound) return failed === order.length ? reject(this.#unreachable()) : undefined;
          await limit.pause(backoffMs(failures, deps.fraction()));
        }
        resolve(order[n]!);
      };
      const start = (n: number): void => {
        if (n !== started || n === order.length) return;
        started++;
        limit.pause(policyLimits.staggerMs).then(() => start(n + 1), reject);
        tryEndpoint(n).catch(reject);
      };
      limit.pause(policyLimits.progressWaitMs).then(settleForConnection, reject);
      start(0);
    });
  }

  /** @returns undefined if the endpoint is unreachable @throws {ClientError} when the limit is reached */
  async #connect(
    at: number,
    { limit, backsOff }: { readonly limit: CallLimit; readonly backsOff: boolean },
  ): Promise<ConnectionMonitor<C> | undefined> {
    const path = this.#paths[at]!;
    if (limit.error !== undefined) throw limit.error;
    if (path.monitor?.isUsable === true) return path.monitor;
    if (backsOff && limit.deps.monotonicMs() < path.nextDialMs) return undefined;
    path.dialling ??= this.#dial(at).finally(() => {
      path.dialling = undefined;
    });
    try {
      return await limit.race(path.dialling);
    } catch (error) {
      if (limit.error !== undefined || !(error instanceof ClientError)) throw error;
      this.#lastDialError = error;
      return undefined;
    }
  }

  async #dial(at: number): Promise<ConnectionMonitor<C>> {
    const { deps, dial, probe } = this.#options;
    const path = this.#paths[at]!;
    const connection = await dial(at, this.#life).catch((error: unknown) => {
      path.nextDialMs = deps.monotonicMs() + backoffMs(++path.failedDials, deps.fraction());
      throw error;
    });
    const monitor = new ConnectionMonitor(connection, {
      deps,
      path,
      probe: probe && ((limit) => probe(connection, limit)),
      // With one endpoint, such as a local proxy, there is no other member to move to. Pings find a dead connection.
      probesStreams: this.#paths.length > 1,
      findHealthy: (limit) => {
        this.#avoidConnection(connection);
        return this.#search(limit, "progress");
      },
      onClosed: () => this.#monitors.delete(connection),
    });
    this.#monitors.set(connection, monitor);
    path.failedDials = 0;
    path.monitor?.retire();
    path.monitor = monitor;
    if (this.#life.error !== undefined) monitor.close();
    return monitor;
  }

  #unreachable(): ClientError {
    const message = `no endpoint can be reached: ${this.#options.endpoints.join(", ")}`;
    return new ClientError({ code: Status.unavailable, message, cause: this.#lastDialError, isUnsent: true });
  }
}

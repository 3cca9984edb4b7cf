import type { Socket } from "node:net";
import type { Logger, MonotonicMs, Timer } from "../base/index.ts";
import { LogRateLimiter } from "../host/index.ts";
import { IoThread, type ThreadDeps } from "./io-thread.ts";
import { idleThreadMs, restartDelayMs } from "./limits.ts";
import type { Transport } from "./messages.ts";
import type { ThreadPlan } from "./plan.ts";

interface IoThreadsOptions extends ThreadDeps {
  readonly plan: ThreadPlan;
  readonly logger: Logger;
  readonly onInternalError: (error: unknown) => void;
}

/**
 * Decides which thread gets a new connection, starts threads when they are needed, and stops idle ones. A connection
 * stays where it began, as the state of TLS cannot be moved.
 */
export class IoThreads {
  readonly #options: IoThreadsOptions;
  readonly #logLimiter: LogRateLimiter;
  /** Maps each running thread to its idle timer, which stops the thread unless a new connection cancels it. */
  readonly #threads = new Map<IoThread, Timer | undefined>();
  #mainConnections = 0;
  #noStartBeforeMs: MonotonicMs = Number.NEGATIVE_INFINITY;

  constructor(options: IoThreadsOptions) {
    this.#options = options;
    this.#logLimiter = new LogRateLimiter(options.clock);
    options.tls?.onChange(() => {
      for (const thread of this.#threads.keys()) this.#sendTls(thread);
    });
  }

  /** The total number of connections in all I/O threads. */
  get connections(): number {
    let count = 0;
    for (const thread of this.#threads.keys()) count += thread.connections;
    return count;
  }

  /**
   * Moves a new connection to an I/O thread, if the plan calls for that.
   * @param socket - a TCP socket from which nothing has been read
   * @returns false if the caller has to serve the connection on the main thread
   */
  take(socket: Socket, transport: Transport): boolean {
    const { plan, logger } = this.#options;
    if (plan.threadsMax === 0) return false;
    const thread = this.#mainConnections < plan.mainConnections ? undefined : this.#choose();
    if (thread !== undefined) {
      try {
        thread.take(socket, transport);
        this.#threads.get(thread)?.cancel();
        return true;
      } catch (error) {
        if (this.#logLimiter.admit("") !== undefined) {
          logger.warn("cannot pass a connection to an I/O thread", { error: String(error) });
        }
        if (thread.connections === 0) this.#stopWhenIdle(thread);
        if (socket.destroyed) return true;
      }
    }
    this.#mainConnections++;
    socket.once("close", () => this.#mainConnections--);
    return false;
  }

  /** Stops all threads and closes their connections. Afterwards, `take` leaves every connection to its caller. */
  async stop(): Promise<void> {
    this.#noStartBeforeMs = Number.POSITIVE_INFINITY;
    await Promise.all([...this.#threads.keys()].map((thread) => this.#stopThread(thread)));
  }

  #choose(): IoThread | undefined {
    const { plan, clock } = this.#options;
    let idlest: IoThread | undefined;
    for (const thread of this.#threads.keys()) {
      if (idlest === undefined || thread.connections < idlest.connections) idlest = thread;
    }
    if (idlest !== undefined && idlest.connections < plan.threadConnections) return idlest;
    const mayStart = this.#threads.size < plan.threadsMax && clock.monotonicMs() >= this.#noStartBeforeMs;
    return (mayStart ? this.#start() : undefined) ?? idlest;
  }

  #start(): IoThread | undefined {
    try {
      const thread: IoThread = new IoThread({
        ...this.#options,
        onIdle: () => this.#stopWhenIdle(thread),
        onCrash: (cause) => {
          this.#forget(thread);
          this.#fail("an I/O thread crashed; its client connections were closed", cause);
        },
      });
      this.#sendTls(thread);
      this.#threads.set(thread, undefined);
      this.#options.logger.info("started an I/O thread", { threads: this.#threads.size });
      return thread;
    } catch (cause) {
      this.#fail("cannot start an I/O thread", cause);
      return undefined;
    }
  }

  #sendTls(thread: IoThread): void {
    const { tls, plan } = this.#options;
    if (tls !== undefined) thread.useTls(tls.exportState(plan.threadsMax));
  }

  #fail(message: string, cause: unknown): void {
    const { clock, logger, onInternalError } = this.#options;
    this.#noStartBeforeMs = Math.max(this.#noStartBeforeMs, clock.monotonicMs() + restartDelayMs);
    logger.error(message, { error: String(cause) });
    onInternalError(cause);
  }

  #stopWhenIdle(thread: IoThread): void {
    if (!this.#threads.has(thread)) return;
    const { clock, logger } = this.#options;
    this.#threads.get(thread)?.cancel();
    const timer = clock.after(idleThreadMs, () => {
      void this.#stopThread(thread).then(() =>
        logger.info("stopped an idle I/O thread", { threads: this.#threads.size }),
      );
    });
    this.#threads.set(thread, timer);
  }

  #stopThread(thread: IoThread): Promise<void> {
    this.#forget(thread);
    return thread.stop();
  }

  #forget(thread: IoThread): void {
    this.#threads.get(thread)?.cancel();
    this.#threads.delete(thread);
  }
}

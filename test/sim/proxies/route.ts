import { Client, type StreamClientOptions } from "../../../src/client/core/index.ts";
import { injectedDeps } from "../../../src/client/library/calls.ts";
import { EtcdError, Client as Library } from "../../../src/client/library/index.ts";
import { ClientError, notConnectedError, Status } from "../../../src/client/policy/index.ts";
import { etcdErrors } from "../../../src/platform/base/index.ts";
import { pick } from "../world/dice.ts";
import { SimulatedConnection } from "./connection.ts";
import type { Process, World } from "./world.ts";

export const password = "secret";
const failureCodes: readonly number[] = [Status.unavailable, Status.deadlineExceeded, Status.internal];

/** The clients that reach the cluster in one way: through one proxy, or directly. */
export class Route {
  readonly world: World;
  readonly name: "direct" | "reverse" | "grpc";
  readonly process: Process;
  /** These two are logged in as root. */
  readonly client: Client;
  readonly library: Library;
  readonly #endpoints: readonly string[];

  constructor(world: World, name: Route["name"], endpoints: readonly string[]) {
    this.world = world;
    this.name = name;
    this.#endpoints = endpoints;
    this.process = world.startProcess();
    const { clock, fraction } = this.process;
    const injected: Pick<StreamClientOptions, "deps" | "dial"> = {
      deps: { monotonicMs: () => clock.monotonicMs(), after: (ms, run) => clock.after(ms, run), fraction },
      dial: async ({ text }, { dialTimeoutMs }, limit) => {
        const dialling = SimulatedConnection.dial(this.process, text);
        const part = limit.within(dialTimeoutMs);
        try {
          return await part.race(dialling);
        } catch {
          dialling.then((late) => late.close()).catch(() => {});
          throw notConnectedError(text);
        } finally {
          part.release();
        }
      },
    };
    const options = { endpoints, credentials: world.has("users") ? { user: "root", password } : undefined };
    injectedDeps.set(options, injected);
    this.library = new Library(options);
    this.client = new Client({
      ...options,
      ...injected,
      onFailedAttempt: ({ method, error }) => this.checkCallError(method, error),
    });
  }

  /** Opens a connection for calls without any retries. */
  connect(): Promise<SimulatedConnection> {
    return this.retry(() => SimulatedConnection.dial(this.process, pick(this.world.random, this.#endpoints)));
  }

  /** Repeats a call until it succeeds. */
  async retry<T>(call: () => Promise<T>): Promise<T> {
    for (;;) {
      try {
        return await call();
      } catch (error) {
        if (!(error instanceof ClientError || error instanceof EtcdError)) throw error;
        this.world.trace.add(`${this.name} client retries: ${error.message}`);
        await this.world.pause(20, 100);
      }
    }
  }

  /** No call fails in the calm phase. Before, a proxy fails one on its own account only if a member has failed. */
  checkCallError(what: string, { code, message }: ClientError): void {
    const { world } = this;
    const isFromProxy = this.name !== "direct" && /^etcdproxy|RST_STREAM|no connection available|EOF/.test(message);
    const isFailure = failureCodes.includes(code) || message === etcdErrors.RequestTooManyRequests.message;
    world.check(!world.isCalm || !isFailure, "no call fails without a fault", `${this.name} ${what}: ${message}`);
    const isExcused = !isFromProxy || world.allows("No member is available") || world.allows("A call fails");
    this.checkSurvival(isExcused, `${what}: ${message}`);
  }

  /** Whether a member would also have ended a stream that requires a leader. It rejects new ones in any election. */
  isLeaderLoss({ message }: ClientError, hasResponse: boolean): boolean {
    if (message !== etcdErrors.NoLeader.message) return false;
    return (
      this.world.allows("a new stream that requires a leader is rejected", !hasResponse) ||
      this.world.allows("a stream that requires a leader ends")
    );
  }

  checkSurvival(isExcused: boolean, detail: string): void {
    this.world.check(isExcused, "what survives at a member survives through a proxy", `${this.name}: ${detail}`);
  }

  async close(): Promise<void> {
    await this.library.close();
    this.client.close();
  }
}

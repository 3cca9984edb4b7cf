// What the operations use of their machine besides its files: the clock, the network and child processes. The simulator
// replaces all of it, and gives each machine a directory of its own.
import { AsyncLocalStorage } from "node:async_hooks";
import { setTimeout as pause } from "node:timers/promises";
import type { Client } from "../client/core/index.ts";
import {
  type ClientOptions,
  httpGet,
  LightClient,
  resolveClientSettings,
  type UnaryCaller,
} from "../client/light/index.ts";
import type { capture } from "./capture.ts";
import type { checkConf } from "./check-conf.ts";
import type { runChild } from "./run-child.ts";

export type WatchClient = UnaryCaller & Pick<Client, "watch" | "requestProgress">;

export interface System {
  monotonicMs(): number;
  /** @throws {Error} once the signal aborts */
  sleep(delayMs: number, signal?: AbortSignal): Promise<void>;
  /** Does not connect yet. @throws {Error} for invalid options */
  openClient(options: ClientOptions): UnaryCaller;
  openWatchClient(options: ClientOptions): Promise<WatchClient>;
  /** Sends a GET request to the first endpoint. @throws {Error} without a complete response */
  httpGet(options: ClientOptions, request: Omit<Parameters<typeof httpGet>[1], "tls">): ReturnType<typeof httpGet>;
  readonly runChild: typeof runChild;
  readonly capture: typeof capture;
  readonly checkConf: typeof checkConf;
}

/** Every command loads this file, so the modules for streams and child processes are loaded on demand. */
const realSystem: System = {
  monotonicMs: () => performance.now(),
  sleep: (delayMs, signal) => pause(delayMs, undefined, { signal }),
  openClient: (options) => new LightClient(options),
  openWatchClient: async (options) => new (await import("../client/core/index.ts")).Client(options),
  httpGet(options, request) {
    const { endpoints, tls } = resolveClientSettings(options);
    return httpGet(endpoints[0]!, { ...request, tls });
  },
  runChild: async (...args) => (await import("./run-child.ts")).runChild(...args),
  capture: async (...args) => (await import("./capture.ts")).capture(...args),
  checkConf: async (...args) => (await import("./check-conf.ts")).checkConf(...args),
};

const systems = new AsyncLocalStorage<System>();

/** The system of the running operation. It is not a parameter, so that no function can forget to pass it on. */
export function system(): System {
  return systems.getStore() ?? realSystem;
}

export function withSystem<T>(replacement: System, work: () => T): T {
  return systems.run(replacement, work);
}

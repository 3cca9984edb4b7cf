import { type Clock, sleep } from "../../platform/base/index.ts";
import type { Log } from "../../platform/host/index.ts";
import { type DataFault, RepairNeededError } from "../core/index.ts";
import { restartForRepair } from "./restart-for-repair.ts";

/** A member that needs a repair does not wait longer than this for its own stop. */
const repairStopMsMax = 10_000;

/** The phases follow each other in this order, and any may be skipped. So a stop takes precedence over a repair. */
type Phase =
  | { readonly kind: "starting" | "serving" }
  | { readonly kind: "restarting"; readonly fault: DataFault }
  | { readonly kind: "stopping"; readonly stopped: Promise<void> };

/** What a stop needs from a member that has begun to serve. */
interface Service {
  savePeersFile(): Promise<void>;
}

/** How a member's process ends: it is stopped, it restarts for a repair, or it fails. */
export class Lifecycle {
  readonly #clock: Clock;
  readonly #log: Log;
  #phase: Phase = { kind: "starting" };
  /** It outlasts the phase `serving`. */
  #service: Service | undefined;

  constructor(clock: Clock, log: Log) {
    this.#clock = clock;
    this.#log = log;
  }

  readonly isStarting = (): boolean => this.#phase.kind === "starting";

  served(service: Service): void {
    this.#service = service;
    if (this.isStarting()) this.#phase = { kind: "serving" };
  }

  /** Runs `shutDown` once. */
  stop(shutDown: (service: Service | undefined) => Promise<void>): Promise<void> {
    if (this.#phase.kind !== "stopping") this.#phase = { kind: "stopping", stopped: shutDown(this.#service) };
    return this.#phase.stopped;
  }

  async restart(fault: DataFault, shutDown: () => Promise<unknown>): Promise<void> {
    if (this.#phase.kind === "stopping") return;
    const phase = { kind: "restarting", fault } as const;
    this.#phase = phase;
    await Promise.race([sleep(this.#clock, repairStopMsMax), shutDown()]);
    if (this.#phase === phase) restartForRepair(fault, this.#log);
  }

  readonly fatal = (error: unknown): never => {
    const phase = this.#phase;
    if (phase.kind === "restarting") restartForRepair(phase.fault, this.#log);
    if (phase.kind !== "stopping" && error instanceof RepairNeededError) restartForRepair(error.fault, this.#log);
    const text = error instanceof Error ? (error.stack ?? error.message) : String(error);
    this.#log.logger("server/startup/lifecycle.ts").fatal("the member stopped on a fatal error", { error: text });
    this.#log.flushNow();
    process.exit(1);
  };
}

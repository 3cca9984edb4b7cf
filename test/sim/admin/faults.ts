import { between, chance, pick } from "../world/dice.ts";
import type { Host } from "./host.ts";
import type { Observer } from "./operator.ts";
import type { Site } from "./site.ts";

/** For this long after a crashed member is due to start, a command may still fail because of it. */
const aftermathMs = 10_000;

/** Kills commands, loses their responses, and crashes members. Each seed has its own mix. */
export class Faults implements Observer {
  readonly mix;
  /** The members that may crash. */
  victims: readonly Host[] = [];
  /** Whether the next response arrives in any case. */
  sparesNextResponse = false;
  readonly #site: Site;
  readonly #killedAt = new Set<string>();
  #crashesLeft: number;
  #lossesLeft = 20;
  /** Until then, a fault may make a command fail. */
  #excusedUntilMs = Number.NEGATIVE_INFINITY;

  constructor(site: Site) {
    const { random } = site;
    this.#site = site;
    this.mix = {
      killsPerMille: pick(random, [0, 100, 300, 1_000]),
      lostChangesPerMille: pick(random, [0, 500]),
      lostReadsPerMille: pick(random, [0, 0, 0, 30]),
      crashes: pick(random, [0, 0, 1, 3]),
    };
    this.#crashesLeft = this.mix.crashes;
  }

  excuses(sinceMs: number): boolean {
    return this.#excusedUntilMs >= sinceMs;
  }

  /** No command is killed twice at one point, so that it completes in the end. */
  reaches(point: string): boolean {
    const { random, count } = this.#site;
    this.#mayCrash(100);
    // The IDs of new members differ between attempts.
    const name = point.replace(/\b[\da-f]{12,}\b/g, "ID");
    if (this.#killedAt.has(name) || !chance(random, this.mix.killsPerMille)) return false;
    this.#killedAt.add(name);
    count(`killed ${/ (before|during|after):/.exec(point)![1]} an effect`);
    return true;
  }

  /** Each connection breaks at most once before and once after its effect, so that the command completes. */
  breaksConnection(point: string): boolean {
    const { random, loop, count } = this.#site;
    if (this.#killedAt.has(point) || !chance(random, this.mix.killsPerMille)) return false;
    this.#killedAt.add(point);
    count(`connection broken ${point.split(":")[0]} an effect`);
    this.#excusedUntilMs = Math.max(this.#excusedUntilMs, loop.nowMs);
    return true;
  }

  losesResponse(isChange: boolean): boolean {
    const { random, loop, count } = this.#site;
    const { lostChangesPerMille, lostReadsPerMille } = this.mix;
    const isDrawn = this.#lossesLeft > 0 && chance(random, isChange ? lostChangesPerMille : lostReadsPerMille);
    const isLost = isDrawn && !this.sparesNextResponse;
    this.sparesNextResponse = false;
    if (!isLost) return false;
    this.#lossesLeft--;
    count(`lost response to a ${isChange ? "change" : "query"}`);
    if (!isChange) this.#excusedUntilMs = Math.max(this.#excusedUntilMs, loop.nowMs);
    return true;
  }

  async confirm(): Promise<void> {
    const { loop, random } = this.#site;
    this.#mayCrash(300);
    await loop.sleep(between(random, [100, 3_000]));
  }

  /** Between two runs of a command, all members must be able to start from what is on their disks. */
  mayCutPower(): void {
    if (this.#crashesLeft === 0 || !chance(this.#site.random, 150)) return;
    this.#site.count("power cut");
    this.#crash(this.victims, 1_000);
  }

  #mayCrash(perMille: number): void {
    const { loop, random, count } = this.#site;
    const running = this.victims.filter(({ isServing }) => isServing);
    if (this.#crashesLeft === 0 || this.excuses(loop.nowMs) || running.length === 0 || !chance(random, perMille))
      return;
    count("crash");
    // The longest outlasts the wait of a command, which then rolls back.
    this.#crash([pick(random, running)], pick(random, [500, 8_000, 45_000]));
  }

  #crash(hosts: readonly Host[], downMs: number): void {
    const { loop, trace } = this.#site;
    this.#crashesLeft--;
    this.#excusedUntilMs = Math.max(this.#excusedUntilMs, loop.nowMs + downMs + aftermathMs);
    trace.add(`down for ${downMs} ms: ${hosts.map(({ name }) => name).join(", ")}`);
    for (const host of hosts.filter(({ running }) => running !== undefined)) host.crash(downMs);
  }
}

// Rounds of heavy clients against members and proxies with a memory limit, while light clients expect service.
import { execFile } from "node:child_process";
import { join } from "node:path";
import { PartialHistory } from "../support/history/partial-history.ts";
import { Admin } from "./admin.ts";
import { drawGroups } from "./heavy/groups.ts";
import type { RoundPlan } from "./heavy/plan.ts";
import { LightClient } from "./light-client.ts";
import { Site, type SiteOptions } from "./site.ts";

const roundMs = 10_000;
const sampleMs = 20;

export interface OverloadOptions extends SiteOptions {
  /** Of the first round; the following rounds count up from it. */
  readonly seed: number;
  /** The run ends at the first of these limits. */
  readonly rounds: number;
  readonly minutes: number;
  /** @default drawn from each round's seed */
  readonly groups?: readonly string[] | undefined;
  /** The kinds of `Target` that heavy clients use. @default all */
  readonly targets?: readonly string[] | undefined;
  /** Continues after a failure, and restarts the processes that have exited. */
  readonly keepsGoing?: boolean;
  /** Ends the run after the current step. */
  readonly signal?: AbortSignal;
  print(line: string): void;
}

/** @returns the failures */
export async function runOverload(options: OverloadOptions): Promise<string[]> {
  const site = new Site(options);
  try {
    await site.start();
    return await new Run(site, options).run();
  } finally {
    await site.dispose();
  }
}

class Run {
  readonly #site: Site;
  readonly #options: OverloadOptions;
  readonly #admin: Admin;
  readonly #lights: readonly LightClient[];
  readonly #history = new PartialHistory("light/");
  readonly #failures = new Set<string>();
  /** Anonymous memory in the current round, by process. */
  readonly #peakBytes = new Map<string, number>();
  #stage = "setup";

  constructor(site: Site, options: OverloadOptions) {
    this.#site = site;
    this.#options = options;
    this.#admin = new Admin(site.cluster);
    this.#lights = site.servers.map(
      (server) => new LightClient(server, { history: this.#history, fail: (text) => this.#fail(text) }),
    );
  }

  async run(): Promise<string[]> {
    const { seed, rounds, minutes, keepsGoing, signal } = this.#options;
    const sampler = setInterval(() => this.#sample(), sampleMs);
    try {
      await this.#admin.fill();
      await Promise.all(this.#lights.map((light) => light.resume({})));
      const endMs = performance.now() + minutes * 60_000;
      for (let round = 0; round < rounds && performance.now() < endMs && !signal?.aborted; round++) {
        await this.#round(seed + round);
        if (this.#failures.size > 0 && !keepsGoing) break;
      }
    } catch (error) {
      await this.#checkProcesses();
      this.#fail(`cannot continue: ${(error as Error).message}`);
    } finally {
      clearInterval(sampler);
      for (const light of this.#lights) light.close();
    }
    // Only now, as the check would delay the renewals of leases.
    this.#stage = "history";
    for (const { rule, detail } of this.#history.findViolations()) this.#fail(`violates "${rule}": ${detail}`);
    this.#printLatencies();
    return [...this.#failures];
  }

  #fail(text: string): void {
    const failure = `${this.#stage}: ${text}`;
    if (this.#failures.has(failure) || this.#options.signal?.aborted) return;
    this.#failures.add(failure);
    this.#options.print(`  FAILED: ${text}`);
  }

  #sample(): void {
    for (const [name, { anonymousBytes }] of this.#site.cgroups) {
      this.#peakBytes.set(name, Math.max(anonymousBytes, this.#peakBytes.get(name) ?? 0));
    }
  }

  async #round(seed: number): Promise<void> {
    const { print, groups = drawGroups(seed), targets, keepsGoing } = this.#options;
    this.#stage = `seed ${seed}`;
    print(`seed ${seed}: ${groups.join(",")}`);
    this.#peakBytes.clear();
    const written = this.#lights.map(({ latenciesMs }) => latenciesMs.length);
    const term = await this.#admin.term();
    await this.#setAuthentication(groups.includes("logins"));
    await this.#runHeavyClients({
      seed,
      groups,
      targets: this.#site.targets.filter(({ kind }) => targets?.includes(kind) ?? true),
      caFile: this.#site.caFile,
      durationMs: roundMs,
      metadata: this.#admin.metadata,
      revision: await this.#admin.revision(),
      compactableRevision: this.#compactableRevision(),
    });
    const slowest = this.#lights.map(
      (light, at) => `${light.name} ${formatSlowest(light.latenciesMs.slice(written[at]))}`,
    );
    print(`  slowest light write, ms: ${slowest.join(", ")}`);
    const renewals = this.#lights.map(({ name, renewalsMs }) => `${name} ${formatSlowest(renewalsMs.splice(0))}`);
    print(`  slowest renewal, ms: ${renewals.join(", ")}`);
    try {
      if (!(await this.#checkProcesses()) && !keepsGoing) return;
      await this.#site.recover();
      await this.#admin.removeScratch();
      await Promise.all(this.#lights.map((light) => light.check()));
      await this.#admin.compact(this.#compactableRevision());
      if (!(await this.#checkProcesses())) await this.#site.recover();
      if ((await this.#admin.term()) !== term) {
        this.#fail("there was an election");
        for (const { name, log } of this.#site.cluster.members) {
          const lines = log.split("\n").filter((line) => /leader|election|too slow/.test(line));
          for (const line of lines.slice(-6)) print(`  ${name}: ${line}`);
        }
      }
    } finally {
      const peaks = [...this.#peakBytes].map(([name, bytes]) => `${name} ${Math.round(bytes / 2 ** 20)}`);
      print(`  peak anonymous memory, MiB: ${peaks.join(", ")}`);
    }
  }

  async #runHeavyClients(plan: RoundPlan): Promise<void> {
    const { print, signal } = this.#options;
    const command = ["-n", "5", process.execPath, join(import.meta.dirname, "heavy/run.ts"), JSON.stringify(plan)];
    const options = { timeout: 1.5 * roundMs, killSignal: "SIGKILL", ...(signal && { signal }) } as const;
    const [output, errors] = await new Promise<string[]>((resolve) => {
      execFile("nice", command, options, (_error, ...texts) => resolve(texts));
    });
    if (errors !== "") throw new Error(`the heavy clients failed: ${errors}`);
    for (const line of output!.trim().split("\n").slice(-plan.groups.length)) print(`  ${line}`);
  }

  /** Whether all are running. */
  async #checkProcesses(): Promise<boolean> {
    const exited = this.#site.servers.filter((server) => !server.isRunning);
    for (const server of exited) {
      const { code, signal } = await server.exited;
      this.#fail(signal === null ? `${server.name} exited with ${code}` : `${server.name} was killed by ${signal}`);
      if (signal !== "SIGKILL") this.#options.print(server.logTail);
    }
    return exited.length === 0;
  }

  async #setAuthentication(isEnabled: boolean): Promise<void> {
    if (isEnabled === "token" in this.#admin.metadata) return;
    await Promise.all(this.#lights.map((light) => light.pause()));
    await this.#admin.setAuthentication(isEnabled);
    await Promise.all(this.#lights.map((light) => light.resume(this.#admin.metadata)));
  }

  #compactableRevision(): number {
    return Math.min(...this.#lights.map(({ watchedRevision }) => watchedRevision));
  }

  #printLatencies(): void {
    for (const { name, latenciesMs, errors } of this.#lights) {
      const sorted = latenciesMs.toSorted((a, b) => a - b);
      const [p50, p99, max] = [0.5, 0.99, 1].map((share) => sorted[Math.ceil(sorted.length * share) - 1]?.toFixed(0));
      this.#options.print(`light client of ${name}: ${sorted.length} writes, p50 ${p50}, p99 ${p99}, max ${max} ms`);
      for (const [text, count] of errors) this.#options.print(`  ${count} x ${text}`);
    }
  }
}

function formatSlowest(durationsMs: readonly number[]): string {
  return durationsMs.length === 0 ? "none" : Math.max(...durationsMs).toFixed(0);
}

import { existsSync, readFileSync } from "node:fs";
import { basename } from "node:path";
import { between, chance } from "../world/dice.ts";
import { type Change, Command, type CommandHooks, type Outcome } from "./command.ts";
import { copyFile } from "./files.ts";
import type { Host } from "./host.ts";
import type { Site } from "./site.ts";

export const restartFlags = ["--restart-command", "restart {host}"];
export const sshFlags = ["--ssh-command", "ssh {host}"];

/** Faults and checks that accompany the operator's work. */
export interface Observer extends Partial<Pick<CommandHooks, "reaches" | "losesResponse" | "confirm">> {
  /** A line of the main command. */
  printed?(line: string): void;
  /** The result is called if the cluster has accepted the change. */
  sends?(change: Change): () => void;
  /** A command, or an instruction that it has printed, is about to stop this member. */
  stops?(host: Host): void;
}

/** Runs commands, and follows the instructions that they print. It knows nothing else about the cluster. */
export class Operator {
  /** Whether instructions are followed, and shell commands succeed. */
  obeys = true;
  observers: Observer[] = [];
  readonly #site: Site;

  constructor(site: Site) {
    this.#site = site;
  }

  /** Runs the command once, and finishes the instructions that were begun. */
  async run(host: Host, args: readonly string[]): Promise<Outcome> {
    const site = this.#site;
    let [tasks, step, isOver] = [Promise.resolve(), "", false];
    const later = (work: () => Promise<unknown>): void => {
      if (!this.obeys) return;
      tasks = tasks.then(async () => {
        await site.loop.sleep(between(site.random, [0, 2_000]));
        if (!isOver || args.includes("--no-wait") || chance(site.random, 500)) await work();
      });
    };
    const outcome = await this.#begin(host, args, {
      later: (work) => (tasks = tasks.then(work)),
      printed: (line) => {
        for (const observer of this.observers) observer.printed?.(line);
        if (line.startsWith("[")) step = line;
        const [, file, address] = /now run: scp (\S+) root@(\S+):/.exec(line) ?? [];
        const receiver = site.at(address ?? "");
        if (receiver !== undefined) later(() => this.#useFile(file!, receiver));
        if (line.includes("start it: etcd")) later(() => this.#startIfNeeded(host));
        if (!line.includes("restart it there")) return;
        const target = site.at(/\(([\d.]+)\)/.exec(step)?.[1] ?? host.addresses[0]!)!;
        later(() => this.#restart(target));
      },
    });
    isOver = true;
    await tasks;
    return outcome;
  }

  /** @throws {Error} unless the command succeeds */
  async must(host: Host, args: readonly string[]): Promise<Outcome> {
    const outcome = await this.run(host, args);
    if (outcome.exit !== 0) throw new Error([`etcdctl ${args.join(" ")}`, ...outcome.lines].join("\n"));
    return outcome;
  }

  #begin(
    host: Host,
    args: readonly string[],
    { printed, later }: Pick<CommandHooks, "printed"> & { later(work: () => Promise<void>): void },
  ): Promise<Outcome> {
    const { observers } = this;
    return new Command(this.#site, host, {
      printed,
      confirm: async () => {
        for (const observer of observers) await observer.confirm?.();
      },
      runShell: (text) => new Promise((resolve) => later(() => this.#runShell(text).then(resolve))),
      sends(change) {
        const listeners = observers.map((observer) => observer.sends?.(change));
        return () => {
          for (const accepted of listeners) accepted?.();
        };
      },
      reaches: (point) => observers.some((observer) => observer.reaches?.(`${host.name} ${point}`)),
      losesResponse: (isChange) => observers.some((observer) => observer.losesResponse?.(isChange)),
    }).run(args);
  }

  async #runShell(text: string): Promise<boolean> {
    const [program, address] = text.split(" ");
    const host = this.#site.at(address!);
    if (!this.obeys || host === undefined) return false;
    if (program === "ssh") return this.#useFile(/<'?([^']+)/.exec(text)![1]!, host);
    await this.#restart(host);
    return true;
  }

  /** No unit reads a simulated machine's settings, so the operator stops and starts its member in the unit's place. */
  async #useFile(path: string, host: Host): Promise<boolean> {
    // The command deletes a file with keys once the member runs with them.
    if (!existsSync(path)) return false;
    const copy = host.at("received", basename(path));
    copyFile(path, copy);
    const { replacesData, peerUrls } = JSON.parse(readFileSync(copy, "utf8"));
    const source = replacesData ? this.#site.at(new URL(peerUrls[0]).hostname) : undefined;
    if (source && !source.members.some(({ id }) => id === host.memberId)) await host.stop();
    const args = ["init", "--from", copy, "--data-dir", host.at("data"), "--wait", "20s", "--yes"];
    for (;;) {
      const { exit } = await this.#begin(host, args, { printed() {}, later() {} });
      if (exit === "killed") continue;
      if (exit === 0) await this.#startIfNeeded(host);
      return exit === 0;
    }
  }

  async #startIfNeeded(host: Host): Promise<void> {
    if (host.needsStart) await this.#restart(host);
  }

  async #restart(host: Host): Promise<void> {
    for (const observer of this.observers) observer.stops?.(host);
    await host.restart();
  }
}

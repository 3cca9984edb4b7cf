import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import type { Captured } from "../../../src/admin/capture.ts";
import { between, chance } from "../world/dice.ts";
import { type Change, Command, type CommandHooks, type Outcome } from "./command.ts";
import type { Host } from "./host.ts";
import type { Site } from "./site.ts";

export const restartFlags = ["--restart-command", "restart {host}"];
export const sshFlags = ["--ssh-command", "ssh {host}"];

/** Faults and checks that accompany the operator's work. */
export interface Observer extends Partial<Pick<CommandHooks, "reaches" | "losesResponse" | "confirm">> {
  /** Whether an SSH connection breaks here, which is before or after its effect. */
  breaksConnection?(point: string): boolean;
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
        if (/^ +start it: etcd/.test(line)) later(() => this.#startIfNeeded(host));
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
      runSsh: (text, input) => new Promise((resolve) => later(() => this.#runSsh(text, input).then(resolve))),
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
    const host = this.#site.at(text.split(" ")[1]!);
    if (!this.obeys || host === undefined) return false;
    await this.#restart(host);
    return true;
  }

  async #runSsh(text: string, input: string | undefined): Promise<Captured> {
    const [, address, program, ...args] = text.split(" ");
    const host = this.#site.at(address!) ?? this.#site.hosts.findLast(({ name }) => name === address);
    const breaks = (when: string) => this.observers.some((one) => one.breaksConnection?.(`${when}: ${text}`));
    const broken = { exitCode: 255, stdout: "", stderr: "Connection closed" };
    if (!this.obeys || host === undefined || breaks("before")) return broken;
    // A simulated member does not send its store, so the other machines read the snapshot of the story.
    const more = args[0] === "restore" ? [join(this.#site.directory, "backup.db"), "--service", "simulated"] : [];
    let outcome: Outcome = { exit: 0, lines: [] };
    if (program === "systemctl") await this.#restart(host);
    else if (input !== undefined) outcome = await this.#useText(input, host, args.slice(3));
    else if (program === "etcdctl") outcome = await this.#begin(host, [...args, ...more], { printed() {}, later() {} });
    if (outcome.exit === "killed" || breaks("after")) return broken;
    const said = outcome.lines.join("\n");
    return { exitCode: outcome.exit, stdout: outcome.lines.at(-1) ?? "", stderr: said };
  }

  /** No unit reads a simulated machine's settings, so the operator stops and starts its member in the unit's place. */
  async #useFile(path: string, host: Host): Promise<boolean> {
    // The command deletes a file with keys once the member runs with them.
    if (!existsSync(path)) return false;
    return (await this.#useText(readFileSync(path, "utf8"), host, ["--yes"])).exit === 0;
  }

  async #useText(text: string, host: Host, flags: readonly string[]): Promise<Outcome> {
    const { format, name, isTrial, replacesData, peerUrls } = JSON.parse(text);
    const copy = host.at("received", `${name}.join`);
    mkdirSync(dirname(copy), { recursive: true });
    writeFileSync(copy, text);
    const source = replacesData && !isTrial ? this.#site.at(new URL(peerUrls[0]).hostname) : undefined;
    if (source && !source.members.some(({ id }) => id === host.memberId)) await host.stop();
    const args = ["init", "--from", copy, "--data-dir", host.at("data"), "--wait", "20s", ...flags];
    for (;;) {
      const outcome = await this.#begin(host, args, { printed() {}, later() {} });
      if (outcome.exit === "killed") continue;
      if (outcome.exit === 0 && !isTrial) await (format === 4 ? this.#restart(host) : this.#startIfNeeded(host));
      return outcome;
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

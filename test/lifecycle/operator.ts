// Runs a command as an operator would: follows its instructions, and runs it again if it was interrupted.
import assert from "node:assert/strict";
import { watch } from "node:fs";
import { commandTimeoutMs, type Host } from "../support/hosts/host.ts";

interface Reaction {
  readonly says: RegExp;
  run(): Promise<void>;
}

export interface Order {
  readonly env?: Readonly<Record<string, string>>;
  /** Each runs once, even if the command is run again. */
  readonly reactions?: readonly Reaction[];
  /** For a command that does something else when it is run again: an interruption is left to the caller. */
  readonly isRepeatable?: boolean;
}

export class Operator {
  /** The next command is killed after this many lines of output and changes of files, unless it ends before. */
  interruptAfter: number | undefined;

  /** @returns standard output of the last run */
  async run(host: Host, args: readonly string[], order: Order = {}): Promise<string> {
    const { env, reactions = [], isRepeatable = true } = order;
    const started = new Map<Reaction, Promise<void>>();
    const failed = Promise.withResolvers<never>();
    for (let output = ""; ;) {
      const command = host.begin(args, env);
      for (const reaction of reactions) {
        const react = () => started.set(reaction, started.get(reaction) ?? reaction.run().catch(failed.reject));
        command.until(reaction.says, commandTimeoutMs).then(react, () => {});
      }
      const endInterruption = this.#interrupt(host, command);
      const { exit, stdout, stderr } = await Promise.race([command.end(commandTimeoutMs), failed.promise]).finally(
        endInterruption,
      );
      output += `${stdout}${stderr}(${exit})\n`;
      if (exit === "SIGKILL" && isRepeatable) continue;
      assert.ok(exit === 0 || exit === "SIGKILL", `on ${host.name}: etcdctl ${args.join(" ")}\n${output}`);
      await Promise.race([Promise.all(started.values()), failed.promise]);
      return stdout;
    }
  }

  #interrupt(host: Host, command: ReturnType<Host["begin"]>): () => void {
    let left = this.interruptAfter;
    if (left === undefined) return () => {};
    this.interruptAfter = undefined;
    const count = () => --left! === 0 && command.kill("SIGKILL");
    const watchers = [host.directory, host.at("pki")].map((path) =>
      watch(path, (type) => type === "rename" && count()),
    );
    for (let line = 1; line <= left; line++) {
      command.until(new RegExp(`^(.*\\n){${line}}`), commandTimeoutMs).then(count, () => {});
    }
    return () => {
      for (const watcher of watchers) watcher.close();
    };
  }
}

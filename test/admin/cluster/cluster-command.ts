// `etcdctl cluster ...` against real members, run to its end or killed at one of its steps.
import assert from "node:assert/strict";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type CommandResult, Conversation, runCommand } from "../../support/command.ts";
import { ownCommand } from "../../support/own-command.ts";
import type { Teardown } from "./machines.ts";

const timeoutMs = 120_000;

/** What the operator does when the command prints this. */
interface Reaction {
  readonly says: RegExp;
  run(): Promise<void>;
}

interface Interrupted extends CommandResult {
  readonly changes: readonly string[];
}

export class Operator {
  /** The state directory for saved progress, separate for each operator. */
  readonly home: string;
  #interrupted = 0;
  readonly #env: Readonly<Record<string, string>>;

  constructor(t: Teardown, env: Readonly<Record<string, string>>) {
    this.home = mkdtempSync(join(tmpdir(), "etcd-operator-"));
    t.after(() => rmSync(this.home, { recursive: true, force: true }));
    this.#env = env;
  }

  begin(...args: string[]): Conversation {
    const [program, ...own] = ownCommand("etcdctl");
    return new Conversation(program, [...own, ...args], { env: this.#envFor(args) });
  }

  run(...args: string[]): Promise<CommandResult> {
    const [program, ...own] = ownCommand("etcdctl");
    return runCommand(program, [...own, ...args], { env: this.#envFor(args), timeoutMs });
  }

  /** All keys with their revisions, the same at all members. */
  async dataAt(endpoint: string): Promise<string> {
    const args = ["--endpoints", endpoint, "get", "", "--prefix", "-w", "fields"];
    const { exit, stdout, stderr } = await this.run(...args);
    assert.equal(exit, 0, stderr);
    return stdout.replace(/^"(ClusterID|MemberID|RaftTerm|Revision)".*\n/gm, "");
  }

  /** etcdctl rejects a flag together with its variable. */
  #envFor(args: readonly string[]): Readonly<Record<string, string>> {
    const { ETCDCTL_ENDPOINTS: _, ...others } = this.#env;
    return args.includes("--endpoints") ? others : this.#env;
  }

  /**
   * Reruns the command until it completes. Each run is killed after the first durable change at which no earlier run
   * was killed.
   * @returns those changes, and its last run
   */
  async throughInterruptions(args: readonly string[], reaction?: Reaction): Promise<Interrupted> {
    const file = join(this.home, `changes-${this.#interrupted++}`);
    writeFileSync(file, "");
    const program = [join(import.meta.dirname, "killed-etcdctl.ts"), file, ...args];
    for (;;) {
      const env = this.#envFor(args);
      const command = new Conversation(process.execPath, program, { env });
      if (reaction !== undefined) {
        command.until(reaction.says, timeoutMs).then(reaction.run, () => undefined);
      }
      const result = await command.end(timeoutMs);
      const changes = readFileSync(file, "utf8").trim().split("\n");
      if (result.exit === "SIGKILL") continue;
      assert.equal(result.exit, 0, [result.stdout, result.stderr, ...changes].join("\n"));
      return { ...result, changes };
    }
  }

  /** Kills the command as soon as it begins this step, counted from 1. */
  async killAtStep(step: number, ...args: string[]): Promise<void> {
    const command = this.begin(...args);
    await command.until(new RegExp(`^\\[${step}/`, "m"), timeoutMs);
    command.kill("SIGKILL");
    await command.end();
  }
}

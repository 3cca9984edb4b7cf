// The one way in which a command acts on another machine: through the operator's --ssh-command, or else through the
// operator, who is told what to run.

import { join } from "node:path";
import { shellQuote } from "../../platform/base/index.ts";
import { recordChange } from "../durable-changes.ts";
import { AdminError } from "../error.ts";
import type { Host } from "../init/plan.ts";
import type { Reporter } from "../reporter.ts";
import type { Environment } from "../run-child.ts";
import { system } from "../system.ts";
import { type AnyJoinFile, writeJoinFile } from "./join-file.ts";

/** Names and addresses come from the members, and are untrusted. Only these mean the same to every shell. */
const plainWord = /^[A-Za-z0-9][A-Za-z0-9._:-]*$/;
/** The exit codes of ssh without a connection, and of a shell without the program. */
const hints: Readonly<Record<number, string>> = {
  255: "the connection has failed",
  127: "is the package installed there?",
};
const useFile = ["etcdctl", "init", "--from", "/dev/stdin", "--write-out=json"];

export interface RemoteOptions {
  /** A shell command that runs its arguments on `{host}`. If it is empty or absent, the operator does that. */
  readonly sshCommand?: string;
  /** Where join files wait for the operator. */
  readonly outDirectory?: string;
  readonly env: Environment;
}

/** The output of `init --from` with `--write-out=json`. */
export interface RemoteResult {
  readonly changed: boolean;
  readonly [field: string]: unknown;
}

/** All errors are `AdminError`s that name the machine. */
export class OtherMachines {
  readonly #options: RemoteOptions;
  /** With SSH, a join file is never written to a disk. */
  readonly #files = new Map<string, AnyJoinFile>();

  constructor(options: RemoteOptions) {
    this.#options = options;
  }

  get hasSsh(): boolean {
    return Boolean(this.#options.sshCommand);
  }

  /** The local shell command that runs these words on the machine. */
  formatCommand({ name, address }: Host, words: readonly string[]): string {
    const ssh = expandCommand(this.#options.sshCommand!, { name, host: address, shown: name });
    // ssh passes its arguments to a second shell.
    return [ssh, ...words.map((word) => shellQuote(shellQuote(word)))].join(" ");
  }

  /** Runs a command that changes nothing. Call it for every machine before the first change. Needs no operator. */
  async check(machine: Host, words: readonly string[]): Promise<void> {
    if (this.hasSsh) await this.#execute(machine, words);
  }

  /** Runs the command, or prints it. The caller then waits for its effect. */
  async run(machine: Host, words: readonly string[], reporter: Reporter): Promise<void> {
    if (!this.hasSsh) return reporter.info(`now run on ${machine.name}: ${words.map(shellQuote).join(" ")}`);
    await this.#execute(machine, words);
    recordChange(`${machine.name} has run ${words.join(" ")}`);
  }

  /** Has the machine plan with this file, which needs no certificates. @returns undefined without SSH */
  async checkFile(machine: Host, file: AnyJoinFile): Promise<RemoteResult | undefined> {
    if (!this.hasSsh) return undefined;
    const { stdout } = await this.#execute(machine, [...useFile, "--dry-run"], { ...file, isTrial: true });
    try {
      return JSON.parse(stdout.trim().split("\n").at(-1)!) as RemoteResult;
    } catch {
      throw new AdminError(`on ${machine.name} (${machine.address}): etcdctl has printed no result`);
    }
  }

  /** Keeps the file for `deliver`. */
  async store(file: AnyJoinFile): Promise<void> {
    if (this.hasSsh) this.#files.set(file.name, file);
    else await writeJoinFile(this.pathOf(file), file);
  }

  /** Has the machine use the stored file, or prints how. The caller then waits for its effect. */
  async deliver(machine: Host, reporter: Reporter): Promise<void> {
    if (!this.hasSsh) {
      for (const line of this.#listInstructions(machine)) reporter.info(line);
      return;
    }
    const file = this.#files.get(machine.name);
    if (file === undefined) throw new AdminError(`${machine.name} has stopped since the plan: run this command again`);
    const { stderr } = await this.#execute(machine, [...useFile, "--yes"], file);
    recordChange(`${machine.name} has used its join file`);
    // These are the results of its steps, such as where old data is kept.
    for (const [, line] of stderr.matchAll(/^ {6}(?!waiting for )(\S.*)/gm)) reporter.info(`${machine.name}: ${line}`);
  }

  pathOf({ name }: Pick<Host, "name">): string {
    return join(this.#options.outDirectory ?? ".", `${name}.join`);
  }

  /** They leave no copy of the file, since it may have private keys. */
  #listInstructions({ name, address }: Host): string[] {
    const [path, copy] = [this.pathOf({ name }), `${name}.join`].map(shellQuote);
    const target = shellQuote(`root@${address.includes(":") ? `[${address}]` : address}:`);
    return [
      `now run: scp ${path} ${target} && rm ${path}`,
      `and on ${name}: etcdctl init --from ${copy} && rm ${copy}`,
    ];
  }

  async #execute(machine: Host, words: readonly string[], file?: AnyJoinFile) {
    const command = ["-c", this.formatCommand(machine, words)];
    const input = file && JSON.stringify(file);
    const { exitCode, stdout, stderr } = await system().capture("/bin/sh", command, { env: this.#options.env, input });
    if (exitCode === 0) return { stdout, stderr };
    // etcdctl ends with its error, and `etcd --check-config` prints its findings to standard output.
    const error = /^Error: ([\s\S]*)/m.exec(stderr)?.[1];
    const said = (error ?? `${stdout.replace(/^fine .*\n/gm, "")}${stderr}`).trim() || `exit status ${exitCode}`;
    const kind = error === undefined && exitCode === 255 ? "unreachable" : "failed";
    const hint = error === undefined && exitCode in hints ? ` (${hints[exitCode]})` : "";
    throw new AdminError(`on ${machine.name} (${machine.address}): ${said}${hint}`, { kind });
  }
}

/** Replaces `{host}` and `{name}` in the operator's command, where they may stand within any quotes. */
export function expandCommand(
  command: string,
  { host, name, shown }: Record<"host" | "name" | "shown", string>,
): string {
  return command.replace(/\{(host|name)\}/g, (_, what: "host" | "name") => {
    const word = { host, name }[what];
    if (plainWord.test(word) || /^::[\da-f:.]+$/i.test(word)) return word;
    const text = `the ${what} of ${shown} has characters that a shell would interpret`;
    throw new AdminError(`${text}: ${JSON.stringify(word)}`);
  });
}

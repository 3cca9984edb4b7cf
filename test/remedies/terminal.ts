// Root's terminal on one machine: it reads a remedy from doctor, and gives the commands in it to a shell.
import assert from "node:assert/strict";
import { mkdirSync, writeFileSync } from "node:fs";
import { delimiter } from "node:path";
import { type Finding, shellQuote } from "../../src/platform/base/index.ts";
import type { Teardown } from "../admin/cluster/machines.ts";
import { eventually } from "../support/cluster/eventually.ts";
import { Conversation } from "../support/command.ts";
import { EtcdProcess } from "../support/etcd-process.ts";
import { commandTimeoutMs, type Host, hangTimeout } from "../support/hosts/host.ts";
import { ownCommand } from "../support/own-command.ts";

/** Where a reader sees that a command ends and the sentence goes on. */
const endOfCommand = /[;,] |\)| \(| (?:and|for|here|if|on|or|with)\b|$/;

export interface Typing {
  /** Values for the placeholders and omitted operands, by the text that they replace. */
  readonly fill?: Readonly<Record<string, string>>;
  /** For the last command. Only --yes, and flags that replace the default paths, ports and service manager. */
  readonly flags?: readonly string[];
  /** What the operator does when the last command prints an instruction. */
  readonly reactions?: readonly { readonly says: RegExp; run(): unknown }[];
}

interface Search {
  readonly flags?: readonly string[];
  /** Selects among the remedies of one code. */
  readonly says?: RegExp;
}

export interface Diagnosis {
  readonly finding: Finding;
  /** Runs the command of the remedy that begins with these words. @returns the output of its last part */
  run(begin: string, options?: Typing & { readonly on?: Terminal }): Promise<string>;
  /** Waits until doctor reports neither this code nor a problem, which could be hiding it. */
  awaitGone(flags?: readonly string[]): Promise<void>;
}

/** @returns the command in the remedy that begins with these words */
export function findCommand({ remedy = "" }: Finding, begin: string): string {
  assert.ok(remedy.includes(begin), `"${remedy}" names ${begin}`);
  const rest = remedy.slice(remedy.indexOf(begin));
  return rest.slice(0, endOfCommand.exec(rest)!.index);
}

export class Terminal {
  readonly host: Host;
  /** What the backup units and backup.conf set. */
  readonly backupSettings: Record<string, string>;
  /** For a machine without an admin identity, whose server is not at the default endpoint. */
  readonly #endpoint: Record<string, string>;
  #recorder: EtcdProcess | undefined;

  constructor(t: Teardown, host: Host, endpoint?: string) {
    this.host = host;
    this.#endpoint = endpoint === undefined ? {} : { ETCDCTL_ENDPOINTS: endpoint };
    this.backupSettings = { ETCD_BACKUP_MEMBER_FILE: host.at("etcd.conf"), ETCD_BACKUP_DIRECTORY: host.at("backups") };
    mkdirSync(host.at("bin"), { recursive: true });
    for (const name of ["etcdctl", "etcdutl"] as const) {
      const script = `#!/bin/sh\nexec ${ownCommand(name).map(shellQuote).join(" ")} "$@"\n`;
      writeFileSync(host.at("bin", name), script, { mode: 0o755 });
    }
    t.after(() => this.#recorder?.kill());
  }

  async runDoctor(flags: readonly string[]): Promise<Finding[]> {
    const { stdout, stderr } = await this.host.tryCtl(["doctor", "-w", "json", ...flags], this.#endpoint);
    assert.notEqual(stdout, "", stderr);
    const findings: Finding[] = JSON.parse(stdout);
    // Without the flag, doctor looks at the backups of the computer that runs the test.
    return findings.filter(({ about }) => about !== "backups" || flags.includes("--backup"));
  }

  async awaitFinding(code: string, { flags = [], says = /^/ }: Search = {}): Promise<Diagnosis> {
    const finding = await this.#until(`doctor reports ${code}`, flags, (all) =>
      all.find((one) => one.code === code && says.test(one.remedy!)),
    );
    return {
      finding,
      run: (begin, { on = this, ...typing } = {}) => on.type(findCommand(finding, begin), typing),
      awaitGone: async (later = flags) => {
        await this.#until(`${code} is gone`, later, (all) =>
          all.every((one) => one.code !== code && one.severity !== "problem"),
        );
      },
    };
  }

  /** Runs a command line, which must succeed. */
  async type(line: string, { fill = {}, ...last }: Typing = {}): Promise<string> {
    for (const [placeholder, value] of Object.entries(fill)) {
      assert.ok(line.includes(placeholder), `"${line}" has ${placeholder}`);
      line = line.replace(placeholder, value);
    }
    const commands = line.split(" && ");
    let output = "";
    for (const [at, command] of commands.entries()) {
      if (command.startsWith("systemctl ")) await this.#systemctl(command.slice("systemctl ".length));
      else output = await this.#shell(command, at === commands.length - 1 ? last : {});
    }
    return output;
  }

  #until<T>(what: string, flags: readonly string[], select: (all: Finding[]) => T | undefined | false): Promise<T> {
    const probe = async () => {
      const all = await this.runDoctor(flags);
      const faults = all.filter(({ severity }) => severity !== "fine");
      return select(all) || assert.fail(faults.map((one) => `\n${one.code}: ${one.text} -> ${one.remedy}`).join(""));
    };
    return eventually(`${what} on ${this.host.name}`, probe, hangTimeout);
  }

  get #env(): Record<string, string> {
    const PATH = `${this.host.at("bin")}${delimiter}${process.env.PATH}`;
    return { ...this.host.env, ...this.#endpoint, ...this.backupSettings, PATH };
  }

  async #shell(command: string, { flags = [], reactions = [] }: Typing): Promise<string> {
    const line = [command, ...flags.map(shellQuote)].join(" ");
    const prelude = `cd ${shellQuote(this.host.directory)}`;
    const shell = new Conversation("sh", ["-c", `${prelude} && exec ${line}`], { env: this.#env });
    shell.endInput();
    try {
      for (const { says, run } of reactions) await shell.until(says, hangTimeout.withinMs).then(run);
      const { exit, stdout, stderr } = await shell.end(commandTimeoutMs);
      assert.equal(exit, 0, `on ${this.host.name}: ${line}\n${stdout}${stderr}`);
      return stdout;
    } finally {
      shell.kill("SIGKILL");
    }
  }

  /** Does what the units in packaging do. */
  async #systemctl(args: string): Promise<void> {
    switch (args) {
      case "start etcd":
        return this.host.start();
      case "stop etcd":
      case "disable --now etcd":
        return this.host.stop();
      case "restart etcd":
        return this.host.restart();
      case "start etcd-backup":
        await this.#shell("etcdctl backup", {});
        return this.#startRecorder();
      // The timer takes its first backup on the next day.
      case "enable --now etcd-backup.timer":
      case "start etcd-backup-changes":
        return this.#startRecorder();
      case "stop etcd-backup-changes":
        return void (await this.#recorder?.stop());
      case "restart etcd-backup-changes":
        await this.#recorder?.stop();
        return this.#startRecorder();
      default:
        assert.fail(`unknown command: systemctl ${args}`);
    }
  }

  #startRecorder(): void {
    if (this.backupSettings.ETCD_BACKUP_CONTINUOUS !== "yes" || this.#recorder?.isRunning) return;
    const command = [...ownCommand("etcdctl"), "backup", "--follow"];
    this.#recorder = new EtcdProcess(command, { env: { ...process.env, ...this.#env } });
  }
}

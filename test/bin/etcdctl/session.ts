// One server's side of a scenario: runs etcdctl commands in turn and records their output.

import { runEtcdctl } from "../../../src/bin/etcdctl/index.ts";
import { fakeIo } from "../../../src/platform/cli/testing/fake-io.ts";
import { type CommandOptions, type CommandResult, runCommand } from "../../support/command.ts";
import { maskOutput } from "../../support/masks.ts";
import { ownCommand } from "../../support/own-command.ts";
import type { ServerKind, TestServer } from "../../support/server.ts";
import { upstreamEtcdctl } from "../../support/upstream.ts";

/**
 * A command line without the word `etcdctl`. Words may be quoted with ' or ". With a leading "!" it must fail, without
 * it, it must succeed. `$lease1`, `$member1` stand for the first ID granted in the session, and so on.
 */
export type Step =
  | string
  | {
      readonly run: string;
      readonly stdin?: string;
      /** Additional variables. IDs and paths are replaced as in a command line. */
      readonly env?: Readonly<Record<string, string>>;
    };

export interface Scenario {
  /** A sentence. */
  readonly name: string;
  /** Additional flags of the servers. */
  readonly serverArgs?: readonly string[];
  readonly steps: readonly Step[];
}

/** IDs that a server derives from its clock, by the text that announces them. */
const announcements = [
  { name: "lease", pattern: /^lease ([0-9a-f]+) granted/, base: "hex" },
  { name: "lease", pattern: /"ID":(\d+),"TTL":\d+,"Error"/, base: "decimal" },
  { name: "member", pattern: /^Member +([0-9a-f]+) added/, base: "hex" },
] as const;

function wordsOf(commandLine: string): string[] {
  return [...commandLine.matchAll(/'([^']*)'|"([^"]*)"|(\S+)/g)].map((match) => match[1] ?? match[2] ?? match[3]!);
}

/** Runs one command line of etcdctl to completion. */
export type Etcdctl = (
  words: readonly string[],
  options: Pick<CommandOptions, "env" | "stdin">,
) => Promise<CommandResult>;

/** The program to start if a separate process is needed. */
export const etcdctlProgramOf: Readonly<Record<ServerKind, readonly [string, ...string[]]>> = {
  upstream: [upstreamEtcdctl],
  appliance: ownCommand("etcdctl"),
};

export const etcdctlOf: Readonly<Record<ServerKind, Etcdctl>> = {
  upstream: (words, options) => runCommand(upstreamEtcdctl, words, options),
  /** In this process, as starting one for each command would take most of the time. */
  async appliance(words, options) {
    const io = fakeIo(options);
    const exit = await runEtcdctl(words, io);
    return { stdout: io.stdoutText, stderr: io.stderrText, exit };
  },
};

/** The server of a session. */
export interface SessionServer extends Pick<TestServer, "endpoint"> {
  /** Other values of this side, such as a directory, by their name in steps: `$out`. */
  readonly places?: Readonly<Record<string, string>>;
}

export class EtcdctlSession {
  readonly #server: SessionServer;
  readonly #etcdctl: Etcdctl;
  readonly #names = new Map<string, string>();

  constructor(server: SessionServer, etcdctl: Etcdctl = etcdctlOf.upstream) {
    this.#server = server;
    this.#etcdctl = etcdctl;
  }

  get env(): Readonly<Record<string, string>> {
    return { ETCDCTL_API: "3", ETCDCTL_ENDPOINTS: this.#server.endpoint };
  }

  /** A variable is rejected if its flag is given, so a command line with endpoints has none. */
  #envFor(commandLine: string): Readonly<Record<string, string>> {
    return commandLine.includes("--endpoints") ? { ETCDCTL_API: "3" } : this.env;
  }

  /** The words of a command line, with this server's IDs instead of their names. */
  words(commandLine: string): string[] {
    return wordsOf(commandLine).map((word) => this.#named(word));
  }

  #named(text: string): string {
    const { endpoint, places = {} } = this.#server;
    const known: Readonly<Record<string, string>> = { $endpoint: endpoint, ...places };
    return text.replace(/\$\w+/g, (name) => known[name] ?? this.#names.get(name) ?? name);
  }

  #namedIn(env: Readonly<Record<string, string>>): Record<string, string> {
    return Object.fromEntries(Object.entries(env).map(([variable, value]) => [variable, this.#named(value)]));
  }

  /** Output with everything replaced that is specific to this server. */
  masked(commandLine: string, text: string): string {
    const { endpoint, places = {} } = this.#server;
    let result = text.replaceAll(endpoint, "<endpoint>");
    for (const [name, place] of Object.entries(places)) {
      result = result.replaceAll(place, `<${name.slice(1)}>`);
    }
    for (const [name, hex] of this.#names) {
      result = result
        // Padded with spaces, not zeros: one ID in sixteen has a digit less.
        .replaceAll(`Member ${hex.padStart(16)}`, `Member <${name}>`)
        .replaceAll(hex, `<${name}>`)
        .replaceAll(BigInt(`0x${hex}`).toString(), `<${name} in decimal>`);
    }
    return maskOutput(commandLine, result);
  }

  /** Stores IDs that the output announces. */
  learn(stdout: string): void {
    for (const { name, pattern, base } of announcements) {
      const written = pattern.exec(stdout)?.[1];
      if (written === undefined) continue;
      const id = base === "hex" ? written : BigInt(written).toString(16);
      const count = [...this.#names.keys()].filter((known) => known.startsWith(`$${name}`)).length;
      this.#names.set(`$${name}${count + 1}`, id);
    }
  }

  /** Runs one step and returns its part of the transcript. */
  async run(step: Step): Promise<string> {
    const { run, stdin = "", env = {} } = typeof step === "string" ? { run: step } : step;
    const mustFail = run.startsWith("!");
    const commandLine = mustFail ? run.slice(1).trim() : run;
    const result = await this.#etcdctl(this.words(commandLine), {
      env: { ...this.#envFor(commandLine), ...this.#namedIn(env) },
      stdin,
    });
    this.learn(result.stdout);
    const unexpected = mustFail === (result.exit === 0) ? " (unexpected)" : "";
    return `$ etcdctl ${commandLine}\n${this.transcribe(commandLine, result)}exit ${result.exit}${unexpected}\n`;
  }

  transcribe(commandLine: string, result: CommandResult): string {
    const stdout = this.masked(commandLine, result.stdout);
    const stderr = this.masked(commandLine, result.stderr);
    return stderr === "" ? stdout : `${stdout}-- stderr\n${stderr}`;
  }
}

/** Runs all steps of a scenario and returns the transcript. */
export async function transcriptOf(server: SessionServer, scenario: Scenario, etcdctl?: Etcdctl): Promise<string> {
  const session = new EtcdctlSession(server, etcdctl);
  const parts: string[] = [];
  for (const step of scenario.steps) parts.push(await session.run(step));
  return parts.join("");
}

// A member as a process of the built program.
import { type ChildProcess, spawn } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { freeAddress } from "../../../support/addresses.ts";
import { EtcdClient } from "../../../support/etcd-client.ts";
import { killRecorded } from "../recorder/recorder.ts";
import { monotonicMs } from "../recorder/trace.ts";

/** Twenty busy processes on two cores took more than half a minute to elect a leader. */
const waitsMsMax = 120_000;
const complaintLinesMax = 2;
const complaintLineCharactersMax = 700;

/** They must not outlive this process. */
const running = new Set<Server>();
process.once("exit", () => {
  for (const server of running) server.kill();
});

/** For those whose workload has failed. */
export async function endAllServers(): Promise<void> {
  await Promise.all([...running].map((server) => server.end("SIGKILL")));
}

export interface LogLine {
  /** When it was read, which is later than it was written. */
  readonly atMs: number;
  readonly text: string;
}

export interface ServerOptions {
  /** The directory with the programs. */
  readonly bin: string;
  readonly dataDir: string;
  readonly flags: readonly string[];
  /** From a recorder. */
  readonly env?: Readonly<Record<string, string>>;
}

export class Server {
  readonly endpoint: string;
  readonly client: EtcdClient;
  readonly log: LogLine[] = [];
  readonly #dataDir: string;
  readonly #child: ChildProcess;
  readonly #isRecorded: boolean;
  readonly #ended: Promise<void>;
  readonly #waiting = new Set<() => void>();

  private constructor(
    child: ChildProcess,
    { endpoint, dataDir, env }: Pick<ServerOptions, "dataDir" | "env"> & { endpoint: string },
  ) {
    this.#dataDir = dataDir;
    this.#child = child;
    this.#isRecorded = env !== undefined;
    this.endpoint = endpoint;
    this.client = new EtcdClient(endpoint);
    let rest = "";
    child.stderr?.setEncoding("utf8").on("data", (text: string) => {
      const lines = (rest + text).split("\n");
      rest = lines.pop()!;
      const atMs = monotonicMs();
      this.log.push(...lines.map((line) => ({ atMs, text: line })));
      this.#wake();
    });
    running.add(this);
    this.#ended = new Promise((resolve) => {
      child.once("close", () => {
        running.delete(this);
        resolve();
        this.#wake();
      });
    });
  }

  /** Returns at once. The caller has to stop it. */
  static async spawn({ bin, flags, ...place }: ServerOptions): Promise<Server> {
    const endpoint = await freeAddress();
    const url = `http://${endpoint}`;
    const clients = ["--listen-client-urls", url, "--advertise-client-urls", url];
    const child = spawn(join(bin, "etcd"), ["--data-dir", place.dataDir, ...clients, ...flags], {
      env: { ...process.env, ...place.env },
      stdio: ["ignore", "ignore", "pipe"],
    });
    return new Server(child, { endpoint, ...place });
  }

  get hasEnded(): boolean {
    return this.#child.exitCode !== null || this.#child.signalCode !== null;
  }

  get isReady(): boolean {
    return !this.hasEnded && this.countLogLines("ready to serve client requests") > 0;
  }

  /** Resolves with false if it exits before it serves clients, or hangs. */
  ready(): Promise<boolean> {
    return this.until(() => this.isReady);
  }

  /** How many lines of its log contain this text. */
  countLogLines(text: string): number {
    return this.log.filter((line) => line.text.includes(text)).length;
  }

  /** Resolves with true once this holds after a line of its log; with false if the process exits or takes too long. */
  async until(holds: () => boolean): Promise<boolean> {
    const { promise, resolve } = Promise.withResolvers<boolean>();
    const poll = (): void => {
      if (holds()) resolve(true);
      else if (this.hasEnded) resolve(false);
    };
    const timer = setTimeout(() => resolve(false), waitsMsMax);
    this.#waiting.add(poll);
    poll();
    const held = await promise;
    clearTimeout(timer);
    this.#waiting.delete(poll);
    return held;
  }

  /** A member rebuilds a damaged store from its WAL or from a peer, so its data alone would not show the damage. */
  get damageReports(): string[] {
    const reports = this.log.filter(({ text }) => /(store|backend) is damaged|damaged store aside/.test(text));
    return reports.map(({ text }) => text.slice(0, complaintLineCharactersMax));
  }

  /** Saves its log next to the data, for the inspection of a kept state. */
  keepLog(): void {
    writeFileSync(`${this.#dataDir}.log`, this.log.map(({ text }) => `${text}\n`).join(""));
  }

  /** The log lines that say why it exited, or the last ones. */
  get problem(): string {
    const texts = this.log.map(({ text }) => text);
    const grave = texts.filter((text) => /"level":"(error|fatal)"/.test(text));
    const lines = grave.length > 0 ? grave : texts;
    return lines
      .slice(-complaintLinesMax)
      .map((text) => text.slice(0, complaintLineCharactersMax))
      .join("\n");
  }

  kill(): void {
    this.#child.kill("SIGKILL");
  }

  async end(signal: "SIGKILL" | "SIGTERM"): Promise<void> {
    if (this.#isRecorded && signal === "SIGKILL") killRecorded(this.#child);
    else this.#child.kill(signal);
    await this.#ended;
    this.client.close();
  }

  #wake(): void {
    for (const poll of [...this.#waiting]) poll();
  }
}

// A member as a process of the built program.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { freeAddress } from "../../../support/addresses.ts";
import { EtcdClient } from "../../../support/etcd-client.ts";
import { EtcdProcess } from "../../../support/etcd-process.ts";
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
  readonly #process: EtcdProcess;
  readonly #isRecorded: boolean;

  private constructor(
    started: EtcdProcess,
    { endpoint, dataDir, env }: Pick<ServerOptions, "dataDir" | "env"> & { endpoint: string },
  ) {
    this.#dataDir = dataDir;
    this.#process = started;
    this.#isRecorded = env !== undefined;
    this.endpoint = endpoint;
    this.client = new EtcdClient(endpoint);
    let rest = "";
    // Before the listener that wakes `until`.
    started.child.stderr?.prependListener("data", (text: string) => {
      const lines = (rest + text).split("\n");
      rest = lines.pop()!;
      const atMs = monotonicMs();
      this.log.push(...lines.map((line) => ({ atMs, text: line })));
    });
    running.add(this);
    void started.exited.then(() => running.delete(this));
  }

  /** Returns at once. The caller has to stop it. */
  static async spawn({ bin, flags, ...place }: ServerOptions): Promise<Server> {
    const endpoint = await freeAddress();
    const url = `http://${endpoint}`;
    const clients = ["--listen-client-urls", url, "--advertise-client-urls", url];
    const command = [join(bin, "etcd"), "--data-dir", place.dataDir, ...clients, ...flags];
    return new Server(new EtcdProcess(command, { env: { ...process.env, ...place.env } }), { endpoint, ...place });
  }

  get hasEnded(): boolean {
    return !this.#process.isRunning;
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
  until(holds: () => boolean): Promise<boolean> {
    return this.#process.log.until(holds, { withinMs: waitsMsMax, isOver: () => this.hasEnded });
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
    void this.#process.kill();
  }

  async end(signal: "SIGKILL" | "SIGTERM"): Promise<void> {
    if (this.#isRecorded && signal === "SIGKILL") killRecorded(this.#process.child);
    else this.#process.child.kill(signal);
    await this.#process.exited;
    this.client.close();
  }
}

// Programs that log in through a proxy, and write, read and watch on connections that stay open.
import assert from "node:assert/strict";
import { setTimeout as pause } from "node:timers/promises";
import { Client } from "../../src/client/core/index.ts";
import { LightClient } from "../../src/client/light/index.ts";
import { appUser } from "../lifecycle/site.ts";
import { eventually } from "../support/cluster/eventually.ts";
import { PartialHistory, type RecordedClient } from "../support/history/partial-history.ts";

const options = { timeoutMs: 3_000 };
/** Leaves the CPU to the members. */
const paceMs = 200;
const streakMin = 3;
/** The "first seconds" of a fault: 5 s until a silent member is dropped, an election, and a margin. */
const failoverMsMax = 15_000;

interface Program {
  /** Rounds in a row that have succeeded. */
  streak: number;
  watchedRevision: number;
}

export class ProxyClients {
  readonly history = new PartialHistory("app/");
  readonly #programs: readonly Program[];
  readonly #closed = new AbortController();
  #errors: string[] = [];
  #revision = 0;
  #lastKey: string | undefined;

  /** One program for each entry. */
  constructor(endpoints: readonly string[]) {
    this.#programs = endpoints.map((endpoint) => {
      const program = { streak: 0, watchedRevision: 0 };
      void this.#call(endpoint, program);
      void this.#watch(endpoint, program);
      return program;
    });
  }

  /** Waits until all programs are served, and forgets the errors until then. */
  async settle(): Promise<void> {
    await this.#progress();
    this.#errors = [];
  }

  /** All programs are still served, and none has had an error since `settle`. */
  async check(): Promise<void> {
    await this.#progress();
    assert.deepEqual(this.#errors, []);
  }

  close(): void {
    this.#closed.abort();
  }

  async #progress(): Promise<void> {
    for (const program of this.#programs) program.streak = 0;
    const revision = this.#revision + this.#programs.length;
    const isServed = ({ streak, watchedRevision }: Program) => streak >= streakMin && watchedRevision > revision;
    const probe = async () =>
      this.#programs.every(isServed) || assert.fail(`${JSON.stringify(this.#programs)}; ${this.#errors.at(-1)}`);
    await eventually("the proxies serve all clients", probe, { withinMs: failoverMsMax, everyMs: 100 });
  }

  async #call(endpoint: string, program: Program): Promise<void> {
    const client = new LightClient({ endpoints: [endpoint], credentials: appUser });
    const recorded: RecordedClient = {
      name: endpoint,
      call: (method, request) => client.unary(method, request, options),
    };
    for (; !this.#closed.signal.aborted; await pause(paceMs)) {
      try {
        const key = this.history.newKey();
        await this.history.put(recorded, key);
        // Usually the key of another program, which has written it through another member.
        const previousKey = this.#lastKey ?? key;
        this.#lastKey = key;
        const { revision } = await this.history.read(recorded, previousKey);
        this.#revision = Math.max(this.#revision, revision);
        program.streak++;
      } catch (error) {
        program.streak = 0;
        this.#errors.push(`${endpoint}: ${error}`);
      }
    }
    client.close();
  }

  async #watch(endpoint: string, program: Program): Promise<void> {
    const client = new Client({ endpoints: [endpoint], credentials: appUser });
    const record = this.history.addWatcher(endpoint);
    const [key, rangeEnd] = [Buffer.from(this.history.range.key), Buffer.from(this.history.range.end)];
    try {
      for await (const { events } of client.watch({ key, rangeEnd, signal: this.#closed.signal })) {
        for (const { kv } of events) {
          record(kv!);
          program.watchedRevision = Number(kv!.modRevision);
        }
      }
    } catch (error) {
      this.#errors.push(`${endpoint}: watch: ${error}`);
    }
    client.close();
  }
}

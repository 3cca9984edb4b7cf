// Programs that log in through a proxy, and write, read and watch on connections that stay open.
import assert from "node:assert/strict";
import { setTimeout as pause } from "node:timers/promises";
import { Client } from "../../src/client/core/index.ts";
import { LightClient } from "../../src/client/light/index.ts";
import { etcdserverpb, services } from "../../src/wire/protobuf/index.ts";
import { appUser } from "../lifecycle/site.ts";
import { eventually } from "../support/cluster/eventually.ts";

const { Put, Range } = services["etcdserverpb.KV"];
const key = Buffer.from("app/client");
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
  readonly #programs: readonly Program[];
  readonly #closed = new AbortController();
  #errors: string[] = [];
  #revision = 0;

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
    for (; !this.#closed.signal.aborted; await pause(paceMs)) {
      try {
        await client.unary(Put, etcdserverpb.PutRequest.create({ key }), options);
        const { header } = await client.unary(Range, etcdserverpb.RangeRequest.create({ key }), options);
        this.#revision = Math.max(this.#revision, header!.revision);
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
    try {
      for await (const { events } of client.watch({ key, signal: this.#closed.signal })) {
        for (const { kv } of events) program.watchedRevision = Number(kv!.modRevision);
      }
    } catch (error) {
      this.#errors.push(`${endpoint}: watch: ${error}`);
    }
    client.close();
  }
}

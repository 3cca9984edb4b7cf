// A program on the proxy's host that logs in, and writes and reads one key after another.
import assert from "node:assert/strict";
import { setTimeout as pause } from "node:timers/promises";
import { LightClient } from "../../src/client/light/index.ts";
import { etcdserverpb, services } from "../../src/wire/protobuf/index.ts";
import { eventually } from "../support/cluster/eventually.ts";
import { PartialHistory, type RecordedClient } from "../support/history/partial-history.ts";
import { type Host, hangTimeout } from "../support/hosts/host.ts";
import { appUser } from "./site.ts";

const { Put } = services["etcdserverpb.KV"];
/** Leaves the CPU to the members. */
const paceMs = 100;
const options = { timeoutMs: 3_000 };

export class Writer {
  readonly acknowledged: string[] = [];
  readonly #client: LightClient;
  readonly #history = new PartialHistory("app/");
  readonly #recorded: RecordedClient = {
    name: "writer",
    call: (method, request) => this.#client.unary(method, request, options),
  };
  #revision = 0;
  #failure: unknown;
  #loop: Promise<void> | undefined;
  #isPaused = true;

  constructor(proxy: Host, endpoints = [`http://localhost:${proxy.ports.client}`]) {
    this.#client = new LightClient({ endpoints, credentials: appUser });
  }

  resume(): void {
    this.#isPaused = false;
    this.#loop ??= this.#write();
  }

  async pause(): Promise<void> {
    this.#isPaused = true;
    await this.#loop;
    this.#loop = undefined;
  }

  async close(): Promise<void> {
    await this.pause();
    this.#client.close();
  }

  /** @returns the revision of a write that began after this call */
  async goesOn(): Promise<number> {
    const count = this.acknowledged.length + 1;
    const probe = async () => {
      if (this.acknowledged.length > count) return this.#revision;
      throw this.#failure;
    };
    return eventually("the proxy accepts writes", probe, hangTimeout);
  }

  /** A write outside the checked history, which a restore may undo. @returns its revision */
  async put(key: string): Promise<number> {
    const request = etcdserverpb.PutRequest.create({ key: Buffer.from(key), value: Buffer.from(key) });
    return (await this.#client.unary(Put, request, options)).header!.revision;
  }

  /** All acknowledged keys are among those that `list` returns, and the history so far is linearizable. */
  async check(where: string, list: () => Promise<readonly string[]>): Promise<void> {
    const expected = [...this.acknowledged];
    const found = new Set(await eventually(`${where} lists the keys`, list, hangTimeout));
    assert.deepEqual(
      expected.filter((key) => !found.has(key)),
      [],
      `acknowledged writes are missing at ${where}`,
    );
    this.#history.assertLinearizable();
  }

  async listKeys(): Promise<string[]> {
    const { pairs } = await this.#history.read(this.#recorded);
    return pairs!.map(({ key }) => key);
  }

  async #write(): Promise<void> {
    while (!this.#isPaused) {
      const key = this.#history.newKey();
      try {
        this.#revision = await this.#history.put(this.#recorded, key);
        this.acknowledged.push(key);
        await this.#history.read(this.#recorded, key);
      } catch (error) {
        this.#failure = error;
      }
      await pause(paceMs);
    }
  }
}

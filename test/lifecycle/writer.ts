// A program on the proxy's host that logs in and writes one key after another.
import assert from "node:assert/strict";
import { setTimeout as pause } from "node:timers/promises";
import { LightClient } from "../../src/client/light/index.ts";
import { etcdserverpb, services } from "../../src/wire/protobuf/index.ts";
import { eventually } from "../support/cluster/eventually.ts";
import { type Host, hangTimeout } from "./host.ts";
import { appUser } from "./site.ts";

const { Put, Range } = services["etcdserverpb.KV"];
/** Leaves the CPU to the members. */
const paceMs = 100;
const options = { timeoutMs: 3_000 };

export class Writer {
  readonly acknowledged: string[] = [];
  readonly #client: LightClient;
  #count = 0;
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

  /** @returns its revision */
  async put(key: string): Promise<number> {
    const request = etcdserverpb.PutRequest.create({ key: Buffer.from(key), value: Buffer.from(key) });
    return (await this.#client.unary(Put, request, options)).header!.revision;
  }

  /** All acknowledged keys are among those that `list` returns. */
  async check(where: string, list: () => Promise<readonly string[]>): Promise<void> {
    const expected = [...this.acknowledged];
    const found = new Set(await eventually(`${where} lists the keys`, list, hangTimeout));
    assert.deepEqual(
      expected.filter((key) => !found.has(key)),
      [],
      `acknowledged writes are missing at ${where}`,
    );
  }

  async listKeys(): Promise<string[]> {
    const range = { key: Buffer.from("app/"), rangeEnd: Buffer.from("app0"), keysOnly: true };
    const { kvs } = await this.#client.unary(Range, etcdserverpb.RangeRequest.create(range), options);
    return kvs.map(({ key }) => key.toString());
  }

  async #write(): Promise<void> {
    while (!this.#isPaused) {
      const key = `app/${this.#count++}`;
      try {
        this.#revision = await this.put(key);
        this.acknowledged.push(key);
      } catch (error) {
        this.#failure = error;
      }
      await pause(paceMs);
    }
  }
}

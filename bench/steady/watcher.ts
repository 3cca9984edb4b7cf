import { performance } from "node:perf_hooks";
import { setTimeout as sleep } from "node:timers/promises";
import { etcdserverpb } from "../../src/wire/protobuf/index.ts";
import { H2Client } from "../load/h2-client.ts";
import { paths } from "../messages.ts";

const { WatchCreateRequest, WatchRequest, WatchResponse } = etcdserverpb;

const grpcPrefixBytes = 5;
const catchUpTimeoutMs = 60_000;

/** Watches a prefix with previous values, on a connection of its own. */
export class Watcher {
  readonly #client: H2Client;
  #chunks: Buffer[] = [];
  #bytes = 0;
  /** Bytes without which the next message is incomplete. */
  #neededBytes = grpcPrefixBytes;
  /** All revisions up to this one have arrived, without a gap. */
  #revision: number;

  private constructor(client: H2Client, revision: number) {
    this.#client = client;
    this.#revision = revision;
    client.onStreamData = (_, bytes) => this.#receive(bytes);
  }

  /** Every revision after `revision` must change a key with the prefix, which ends in a slash. */
  static async start(port: number, { prefix, revision }: { prefix: string; revision: number }): Promise<Watcher> {
    const watcher = new Watcher(await H2Client.open(port, { path: paths.watch }), revision);
    const createRequest = WatchCreateRequest.create({
      key: Buffer.from(prefix),
      rangeEnd: Buffer.from(`${prefix.slice(0, -1)}0`),
      startRevision: BigInt(revision + 1),
      prevKv: true,
    });
    watcher.#client.request(WatchRequest.encode(WatchRequest.create({ createRequest })), () => undefined, false);
    return watcher;
  }

  /** @throws {Error} If an event up to this revision does not arrive */
  async waitFor(revision: number): Promise<void> {
    const untilMs = performance.now() + catchUpTimeoutMs;
    while (this.#revision < revision) {
      if (performance.now() > untilMs) throw new Error(`A watcher did not receive revision ${this.#revision + 1}`);
      await sleep(10);
    }
  }

  close(): void {
    this.#client.close();
  }

  #receive(chunk: Buffer): void {
    this.#chunks.push(chunk);
    this.#bytes += chunk.length;
    while (this.#bytes >= this.#neededBytes) {
      const bytes = this.#chunks.length === 1 ? this.#chunks[0]! : Buffer.concat(this.#chunks);
      const end = grpcPrefixBytes + bytes.readUInt32BE(1);
      this.#neededBytes = end;
      if (bytes.length < end) return;
      for (const { kv } of WatchResponse.decode(bytes.subarray(grpcPrefixBytes, end)).events) {
        if (Number(kv!.modRevision) === this.#revision + 1) this.#revision++;
      }
      this.#chunks = bytes.length > end ? [bytes.subarray(end)] : [];
      this.#bytes = bytes.length - end;
      this.#neededBytes = grpcPrefixBytes;
    }
  }
}

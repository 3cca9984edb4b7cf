// A client of the v2 API, which has no revisions for the history checker. It appends to a queue instead, so the final
// queue is the history, and every read and the watch must return a prefix of it.
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { eventually } from "../support/cluster/eventually.ts";
import { stallsOf } from "../support/cluster/stalls.ts";

const pauseMs = 500;
const reopenMs = 100;

interface V2Node {
  readonly value: string;
  readonly modifiedIndex: number;
  readonly nodes?: V2Node[];
}

export class V2Application {
  readonly errors = new Set<string>();
  readonly #url: string;
  readonly #closed = new AbortController();
  readonly #written: V2Node[] = [];
  readonly #events: V2Node[] = [];
  readonly #reads: { readonly indexMin: number; readonly nodes: V2Node[] }[] = [];
  readonly #servedMs: Record<"writer" | "reader" | "watch", number[]> = { writer: [], reader: [], watch: [] };

  constructor(endpoint: string, queue: string) {
    this.#url = `${endpoint}/v2/keys/${queue.replaceAll(/\W+/g, "-")}`;
  }

  async start(): Promise<void> {
    const first = await this.#append("first");
    void this.#watch(first.modifiedIndex);
  }

  async work(until: AbortSignal): Promise<void> {
    const repeat = async (call: (number: number) => Promise<unknown>) => {
      for (let number = 0; !until.aborted; number++) {
        await call(number).catch((error: unknown) => this.errors.add(String(error)));
        await sleep(pauseMs);
      }
    };
    await Promise.all([repeat((number) => this.#append(`${number}`)), repeat(() => this.#read())]);
  }

  async check(): Promise<void> {
    const queue = await this.#read();
    await eventually("all v2 events have arrived", async () => this.#events.length >= queue.length);
    assert.deepEqual(this.#events.slice(0, queue.length), queue, "a v2 event is lost or repeated");
    const byValue = new Map(queue.map((node) => [node.value, node]));
    assert.equal(byValue.size, queue.length, "a v2 write is applied twice");
    for (const node of this.#written) assert.deepEqual(byValue.get(node.value), node, "a v2 write is lost");
    for (const { indexMin, nodes } of this.#reads) {
      assert.deepEqual(nodes, queue.slice(0, nodes.length));
      assert.ok(nodes.at(-1)!.modifiedIndex >= indexMin, "a v2 read is stale");
    }
  }

  measureStalls({ startMs, endMs }: Record<"startMs" | "endMs", number>): Record<string, number> {
    const longest = (times: number[]) =>
      stallsOf([startMs, ...times.filter((ms) => ms > startMs && ms < endMs), endMs], 0).longestMs;
    return Object.fromEntries(Object.entries(this.#servedMs).map(([activity, times]) => [activity, longest(times)]));
  }

  close(): void {
    this.#closed.abort();
  }

  async #append(value: string): Promise<V2Node> {
    const node = await this.#call("", { method: "POST", body: new URLSearchParams({ value }) });
    this.#written.push(node);
    this.#servedMs.writer.push(performance.now());
    return node;
  }

  async #read(): Promise<V2Node[]> {
    const known = [this.#written, this.#events, this.#reads.at(-1)?.nodes ?? []];
    const indexMin = Math.max(...known.map((nodes) => nodes.at(-1)?.modifiedIndex ?? 0));
    const { nodes = [] } = await this.#call("?quorum=true&sorted=true");
    this.#reads.push({ indexMin, nodes });
    this.#servedMs.reader.push(performance.now());
    return nodes;
  }

  async #watch(firstIndex: number): Promise<void> {
    for (let index = firstIndex; !this.#closed.signal.aborted;) {
      try {
        const node = await this.#call(`?wait=true&recursive=true&waitIndex=${index}`);
        this.#events.push(node);
        this.#servedMs.watch.push(performance.now());
        index = node.modifiedIndex + 1;
      } catch {
        await sleep(reopenMs);
      }
    }
  }

  async #call(query: string, init: RequestInit = {}): Promise<V2Node> {
    const response = await fetch(this.#url + query, { ...init, signal: this.#closed.signal });
    if (!response.ok) throw new Error(`${response.status} ${await response.text()}`);
    return ((await response.json()) as { node: V2Node }).node;
  }
}

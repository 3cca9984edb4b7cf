// However a watcher catches up, it gets the events that a plain scan of the history finds.
import assert from "node:assert/strict";
import { test } from "node:test";
import { fc } from "../../platform/base/testing/fast-check.ts";
import { byTier } from "../../platform/base/testing/test-run.ts";
import { etcdserverpb } from "../../wire/protobuf/index.ts";
import { decodeKeyValue, type Store } from "../mvcc/index.ts";
import { eventText, type WatchClient } from "./testing/client.ts";
import { createWatchFixture, type WatchFixture } from "./testing/fixture.ts";

const { FilterType } = etcdserverpb;

const directory = fc.constantFrom("a/", "b/", "c/");
const writes = fc.oneof(
  {
    weight: 8,
    arbitrary: fc.record({
      directory,
      keys: fc.constantFrom(1, 7, 3_000),
      revisions: fc.constantFrom(1, 30, 1_500),
      perRevision: fc.constantFrom(1, 3),
      valueBytes: fc.constantFrom(0, 100),
    }),
  },
  // A revision over several pages, one that is too large for a step, and more keys than a step looks up.
  ...[
    { keys: 7, revisions: 5, perRevision: 6, valueBytes: 9_000 },
    { keys: 9, revisions: 1, perRevision: 8, valueBytes: 500_000 },
    { keys: 25_000, revisions: 50, perRevision: 500, valueBytes: 0 },
  ].map((shape) => ({ weight: 1, arbitrary: directory.map((name) => ({ ...shape, directory: name })) })),
);

const watch = fc.record({
  range: fc.constantFrom(["a/0", ""], ["b/3", ""], ["a/", "a0"], ["b/1", "b/2"], ["a/5", "c/1"], ["\0", "\0"]),
  startPercent: fc.oneof(fc.constant(0), fc.nat(100)),
  prevKv: fc.boolean(),
  fragment: fc.boolean(),
  filters: fc.constantFrom([], [], [FilterType.NOPUT], [FilterType.NODELETE]),
  roomMax: fc.constantFrom(1, Number.POSITIVE_INFINITY),
  /** What happens before the next watcher arrives. */
  steps: fc.constantFrom(0, 0, 1, 5),
  writes: fc.option(writes, { freq: 2 }),
  compactPercent: fc.constantFrom(0, 0, 0, 0, 10, 50),
});

type ValueOf<A> = A extends fc.Arbitrary<infer Value> ? Value : never;
type Watch = ValueOf<typeof watch> & { readonly client: WatchClient; readonly from: number };

interface Scanned {
  readonly main: number;
  readonly key: string;
  readonly filter: number;
  readonly text: string;
  readonly was: string;
}

/** Every fifth write is a delete, so keys are deleted and created again. */
async function write({ store, backend }: WatchFixture, shape: ValueOf<typeof writes>): Promise<void> {
  for (let revision = 0, n = store.currentRevision; revision < shape.revisions; revision++) {
    const txn = store.write();
    for (let left = Math.min(shape.perRevision, shape.keys); left > 0; left--, n++) {
      const key = `${shape.directory}${(n * 37) % shape.keys}`;
      if (n % 5 === 0) txn.deleteRange(key, "");
      else txn.put(key, Buffer.from(`${n}`.padEnd(shape.valueBytes)), 0n);
    }
    txn.end();
  }
  await backend.commit();
}

class PlainScan {
  readonly changes: Scanned[] = [];
  readonly #previous = new Map<string, string>();
  #next = 1;

  async continue(store: Store): Promise<void> {
    while (this.#next <= store.currentRevision) {
      const found = await store.whenLoaded(() => store.changesFrom(this.#next, { revisionsMax: 1e9, bytesMax: 1e9 }));
      for (const { kind, key, main, payload } of found.changes) {
        const { value } = decodeKeyValue(payload);
        const isPut = kind === "put";
        const text = isPut ? `put ${key}=${value}@${main}` : `delete ${key}@${main}`;
        const filter = isPut ? FilterType.NOPUT : FilterType.NODELETE;
        this.changes.push({ main, key, text, filter, was: this.#previous.get(key) ?? "" });
        this.#previous.set(key, isPut ? ` (was ${value})` : "");
      }
      this.#next = found.next;
    }
  }
}

function check(watcher: Watch, { changes }: PlainScan, compactRevision: number): void {
  const { range, from, filters, prevKv, client } = watcher;
  const holds = (key: string) =>
    range[1] === "" ? key === range[0] : key >= range[0] && (range[1] === "\0" || key < range[1]);
  const expected = changes.filter(({ main, key, filter }) => main >= from && holds(key) && filters[0] !== filter);
  let count = 0;
  for (const { events, fragment } of client.responses) {
    for (const event of events) {
      const { text, was, main } = expected[count++] ?? assert.fail("an event too many");
      const lacksPrevious = !prevKv || (main <= compactRevision && event.prevKv === undefined);
      assert.ok(eventText(event) === (lacksPrevious ? text : text + was), `event ${count} at revision ${main}`);
    }
    if (!fragment) assert.notEqual(expected[count]?.main, expected[count - 1]?.main ?? 0, "revisions are whole");
  }
  const last = client.responses.at(-1)!;
  if (last.canceled) assert.ok(last.compactRevision > Math.max(from, (expected[count - 1]?.main ?? 0) + 1));
  else assert.equal(count, expected.length);
}

test("watchers that catch up together or apart get the events of a plain scan, with any cache", async () => {
  const history = fc.array(writes, { minLength: 1, maxLength: 8 });
  const watches = fc.array(watch, { minLength: 1, maxLength: 6 });
  const cache = fc.constantFrom(0, 100_000, 1e9);
  const property = fc.property(history, watches, cache, async (shapes, requests, pageCacheBytesMax) => {
    const fixture = await createWatchFixture({ pageCacheBytesMax });
    const { store, hub } = fixture;
    const scan = new PlainScan();
    const watchers: Watch[] = [];
    const findRevision = (percent: number) => {
      const oldest = Math.max(1, store.compactRevision);
      return oldest + Math.floor(((store.currentRevision - oldest) * percent) / 100);
    };
    for (const shape of shapes) await write(fixture, shape);
    for (const request of requests) {
      const { range, prevKv, fragment, filters, roomMax } = request;
      // The fragments of a response are sent even to a full client, which the test's client does not allow.
      const client = fixture.client(fragment ? {} : { roomMax });
      const from = findRevision(request.startPercent);
      const [key, rangeEnd] = range;
      client.create({ key, rangeEnd, startRevision: BigInt(from), prevKv, fragment, filters: [...filters] });
      watchers.push({ ...request, client, from });
      for (const watcher of watchers) watcher.client.drain();
      for (let n = 0; n < request.steps; n++) await store.whenLoaded(() => hub.catchUp());
      if (request.writes !== null) await write(fixture, request.writes);
      await scan.continue(store);
      const revision = findRevision(request.compactPercent);
      if (revision <= store.compactRevision) continue;
      for (const watcher of watchers) if (watcher.client.large !== undefined) await watcher.client.takeLarge();
      store.compact(revision);
      await store.runCompaction();
    }
    do {
      for (const { client } of watchers) client.drain();
      await fixture.settle();
    } while (hub.metrics.slowWatchers > 0);
    for (const watcher of watchers) check(watcher, scan, store.compactRevision);
    await fixture.close();
  });
  await fc.assert(property, { numRuns: byTier({ gate: 60, full: 60, explore: 1_000 }) });
});

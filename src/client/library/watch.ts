import { etcdErrors } from "../../platform/base/index.ts";
import { type etcdserverpb, mvccpb } from "../../wire/protobuf/index.ts";
import { ClientError } from "../light/index.ts";
import { abortWith } from "./abort-with.ts";
import { toWireRange } from "./bytes.ts";
import type { Calls } from "./calls.ts";
import { rejectUnknown } from "./check-options.ts";
import { EtcdError } from "./error.ts";
import { decodeKeyValue, toKeyValue, withStrings } from "./key-value.ts";
import { RangeReader } from "./range-reader.ts";
import { publicError } from "./translate-error.ts";
import type { Bytes, KeyRange } from "./types.ts";
import type { DeleteEvent, PutEvent, Watch, WatchEvent, WatchOptions } from "./watch-types.ts";

interface EventDetails {
  readonly previous: mvccpb.KeyValue | undefined;
  readonly endsRevision: boolean;
}

function toPutEvent(kv: mvccpb.KeyValue, { previous, endsRevision }: EventDetails): PutEvent {
  const event = { type: "put", revision: kv.modRevision, previous: toKeyValue(previous), endsRevision } as const;
  return Object.assign(decodeKeyValue(kv), event);
}

function toDeleteEvent(
  { key, modRevision: revision }: mvccpb.KeyValue,
  { previous, endsRevision }: EventDetails,
): DeleteEvent {
  return withStrings({
    type: "delete",
    revision,
    keyBytes: key,
    previous: toKeyValue(previous),
    endsRevision,
  } as const);
}

/** Responses contain whole revisions: the underlying client joins fragments. */
function* decodeEvents({ events }: etcdserverpb.WatchResponse): Generator<PutEvent | DeleteEvent> {
  for (const [at, { kv, prevKv: previous, type }] of events.entries()) {
    const endsRevision = events[at + 1]?.kv?.modRevision !== kv!.modRevision;
    const facts = { previous, endsRevision };
    yield type === mvccpb.EventType.DELETE ? toDeleteEvent(kv!, facts) : toPutEvent(kv!, facts);
  }
}

/** Existing key-values are not changes. The `synced` event marks their end. */
const present: EventDetails = { previous: undefined, endsRevision: false };

/** A contiguous run of events. It lasts until the watch ends or a compaction causes a gap. */
interface WatchSegment {
  /** Resolves once delivery of all later changes is guaranteed. */
  readonly begun: Promise<unknown>;
  events(): AsyncGenerator<WatchEvent, void, void>;
}

function createSegment(begun: Promise<unknown>, events: WatchSegment["events"]): WatchSegment {
  // The reader of the events gets the error, so calling `ready` is optional.
  begun.catch(() => {});
  return { begun, events };
}

/** The public watch. It opens a new underlying watch after each compaction. */
export class KeyWatch implements Watch {
  readonly #calls: Calls;
  readonly #target: Bytes | KeyRange;
  readonly #options: WatchOptions;
  readonly #stop = new AbortController();
  readonly #first: WatchSegment;
  readonly #events: AsyncGenerator<WatchEvent, undefined, void>;

  /** Starts immediately. @throws {TypeError} */
  constructor(calls: Calls, target: Bytes | KeyRange, options: WatchOptions) {
    rejectUnknown(options, ["fromRevision", "withCurrent", "withPrevious", "only", "signal"]);
    const { fromRevision = 0, signal, withCurrent = false } = options;
    if (withCurrent && fromRevision !== 0) {
      throw new TypeError("The watch options withCurrent and fromRevision are mutually exclusive");
    }
    this.#calls = calls;
    this.#target = target;
    this.#options = options;
    abortWith(this.#stop, signal);
    this.#first = withCurrent ? this.#watchWithCurrent() : this.#changes(fromRevision);
    this.#events = this.#read();
  }

  async ready(): Promise<void> {
    try {
      await this.#first.begun;
    } catch (error) {
      throw this.#translateError(error);
    }
  }

  next(): Promise<IteratorResult<WatchEvent, undefined>> {
    return this.#events.next();
  }

  return(): Promise<IteratorResult<WatchEvent, undefined>> {
    this.#stop.abort();
    return this.#events.return(undefined);
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.return();
  }

  async *#read(): AsyncGenerator<WatchEvent, undefined, void> {
    try {
      for (let part = this.#first; ;) {
        const compactRevision = yield* this.#until(part);
        if (compactRevision === undefined) return undefined;
        yield { type: "compacted", revision: compactRevision };
        const includesCurrent = this.#options.withCurrent === true;
        part = includesCurrent ? this.#watchWithCurrent() : this.#changes(compactRevision + 1);
      }
    } finally {
      this.#stop.abort();
    }
  }

  /** @returns the revision of the compaction that ended the segment; undefined if the watch was cancelled */
  async *#until(part: WatchSegment): AsyncGenerator<WatchEvent, number | undefined, void> {
    try {
      yield* part.events();
      return undefined;
    } catch (error) {
      if (this.#stop.signal.aborted) return undefined;
      if (error instanceof ClientError && error.compactRevision !== undefined) {
        return error.compactRevision;
      }
      throw this.#translateError(error);
    }
  }

  #translateError(error: unknown): unknown {
    return publicError(error, { isRepeatable: true, signal: this.#stop.signal });
  }

  /** All existing key-values, then all later changes. */
  #watchWithCurrent(): WatchSegment {
    const { only } = this.#options;
    const options = { signal: this.#stop.signal, timeoutMs: Number.POSITIVE_INFINITY };
    const pairs = new RangeReader(this.#calls, toWireRange(this.#target), options);
    const begun = pairs.revision();
    const changes = (revision: number) => this.#changes(revision);
    return createSegment(begun, async function* () {
      const revision = await begun;
      try {
        for await (const kvs of pairs.pages()) {
          if (only !== "delete") for (const kv of kvs) yield toPutEvent(kv, present);
        }
      } catch (error) {
        if (!(error instanceof EtcdError && ["COMPACTED", "FUTURE_REVISION"].includes(error.code))) throw error;
        throw new ClientError({ ...etcdErrors.Compacted, compactRevision: revision });
      }
      yield { type: "synced", revision };
      yield* changes(revision + 1).events();
    });
  }

  #changes(startRevision: number): WatchSegment {
    const { only, withPrevious = false } = this.#options;
    const responses = this.#calls.cluster.watch({
      ...toWireRange(this.#target),
      startRevision,
      prevKv: withPrevious,
      noDelete: only === "put",
      noPut: only === "delete",
      fragment: true,
      createdNotify: true,
      leavesLeaderless: true,
      signal: this.#stop.signal,
    });
    const created = responses.next();
    return createSegment(created, async function* () {
      for (let response = await created; response.done !== true; response = await responses.next()) {
        yield* decodeEvents(response.value);
      }
    });
  }
}

import { etcdErrors } from "../../platform/base/index.ts";
import { etcdserverpb } from "../../wire/protobuf/index.ts";
import type { Key, RangeEnd } from "../mvcc/index.ts";
import type { WatchOptions } from "./watcher.ts";

const { NOPUT, NODELETE } = etcdserverpb.FilterType;

/** A valid create request. */
export interface WatchSpec {
  readonly kind: "watch";
  /** The watch ID that the client chose, or 0 if the stream should assign one. */
  readonly id: bigint;
  readonly key: Key;
  readonly end: RangeEnd;
  /** The first revision to watch, or 0 to start with the next revision. */
  readonly startRevision: number;
  readonly options: WatchOptions;
  readonly allowsFragments: boolean;
  readonly progressNotify: boolean;
}

interface RejectedWatch {
  readonly kind: "refused";
  /** The cancel_reason. */
  readonly reason: string;
}

/** The range that a request watches. Permission checks and event delivery must use this same range. */
export function watchedRange({ key, rangeEnd }: etcdserverpb.WatchCreateRequest): {
  readonly key: Key;
  readonly end: RangeEnd;
} {
  return { key: key.length === 0 ? "\0" : key.toString("latin1"), end: rangeEnd.toString("latin1") };
}

export function parseWatch(request: etcdserverpb.WatchCreateRequest): WatchSpec | RejectedWatch {
  const { key, end } = watchedRange(request);
  if (request.startRevision < 0n) return rejectWatch("Compacted");
  if (end !== "" && end !== "\0" && key >= end) return rejectWatch("WatcherRangeEmpty");
  return {
    kind: "watch",
    id: request.watchId,
    key,
    end,
    startRevision: Math.min(Number(request.startRevision), Number.MAX_SAFE_INTEGER),
    options: {
      prevKv: request.prevKv,
      puts: !request.filters.includes(NOPUT),
      deletes: !request.filters.includes(NODELETE),
    },
    allowsFragments: request.fragment,
    progressNotify: request.progressNotify,
  };
}

function rejectWatch(kind: "Compacted" | "WatcherRangeEmpty"): RejectedWatch {
  return { kind: "refused", reason: etcdErrors[kind].message };
}

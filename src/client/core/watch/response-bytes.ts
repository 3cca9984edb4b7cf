import type { etcdserverpb, mvccpb } from "../../../wire/protobuf/index.ts";

/** Approximate size of an event and its objects besides keys and values. */
const overheadBytes = 256;

function kvBytes(kv: mvccpb.KeyValue | undefined): number {
  return kv === undefined ? 0 : kv.key.length + kv.value.length;
}

/** Approximate memory use of a response. */
export function responseBytes({ events }: etcdserverpb.WatchResponse): number {
  let bytes = overheadBytes;
  for (const { kv, prevKv } of events) bytes += overheadBytes + kvBytes(kv) + kvBytes(prevKv);
  return bytes;
}

import { etcdserverpb, services } from "../../wire/protobuf/index.ts";
import type { CallOptions, UnaryCaller } from "./client-options.ts";
import type { KeyRange } from "./key-range.ts";
import { clientLimits } from "./limits.ts";

const { Range } = services["etcdserverpb.KV"];
const zeroByte = Buffer.of(0);

interface RangeRead {
  readonly range: KeyRange;
  /** The revision to read at. If it is 0, all parts use the revision of the first response. */
  readonly revision: number;
  readonly isKeysOnly: boolean;
  /** @default all keys */
  readonly keysMax?: number;
  /** @default false */
  readonly serializable?: boolean;
  /** A page can only continue after a key, so any other order is read as one page. @default ascending keys */
  readonly sort?: Pick<etcdserverpb.RangeRequest, "sortOrder" | "sortTarget"> | undefined;
}

/**
 * Reads a range at one revision, in pages that limit memory use. It yields at least one page, which may be empty. The
 * consumer can skip ahead by passing a start key to `next()`, or stop by passing a single zero byte.
 * @throws {ClientError}
 */
export async function* readInParts(
  caller: Pick<UnaryCaller, "unary">,
  read: RangeRead,
  options: CallOptions,
): AsyncGenerator<etcdserverpb.RangeResponse, void, Buffer | undefined> {
  const { isKeysOnly, range, serializable = false, sort } = read;
  const { partKeysMax, partKeysMin } = clientLimits;
  let { revision, keysMax: left = Number.POSITIVE_INFINITY } = read;
  let limit: number = isKeysOnly ? partKeysMax : partKeysMin;
  if (sort !== undefined) limit = Number.isFinite(left) ? left : 0;
  let { key } = range;
  for (;;) {
    const request = etcdserverpb.RangeRequest.create({
      key,
      rangeEnd: range.rangeEnd,
      limit: BigInt(Math.min(limit, left)),
      revision: BigInt(revision),
      keysOnly: isKeysOnly,
      serializable,
      ...sort,
    });
    const response = await caller.unary(Range, request, options);
    if (revision === 0) revision = response.header?.revision ?? 0;
    const next = yield response;
    left -= response.kvs.length;
    const last = response.kvs.at(-1);
    if (!response.more || last === undefined || left <= 0) return;
    key = next ?? Buffer.concat([last.key, zeroByte]);
    if (key.equals(zeroByte)) return;
    if (!isKeysOnly) limit = nextLimit(limit, response);
  }
}

/** Parts grow as long as the values are small. */
function nextLimit(limit: number, { kvs }: etcdserverpb.RangeResponse): number {
  const { partBytesWanted, partKeysMax, partKeysMin } = clientLimits;
  const bytes = kvs.reduce((sum, { key, value }) => sum + key.length + value.length, 0);
  const fitting = Math.floor((limit * partBytesWanted) / Math.max(1, bytes));
  return Math.max(partKeysMin, Math.min(fitting, limit * 2, partKeysMax));
}

// Responses that are too large to build at once: they are encoded in slices, as fast as the client reads.
//
// Fields may come in any order on the wire, and repeated ones in parts. So each slice is a response of the same type:
// the first has everything but the key-values, the others have the key-values.

import type { MessageEncoder } from "../../wire/grpc/index.ts";
import type { MemberKv, OperationResult, Payload, StoredPayloads, TxnResult } from "../core/index.ts";
import {
  deleteRangeResponse,
  innerHeader,
  operationHead,
  putResponse,
  type Response,
  rangeResponse,
  sizeOperation,
  txnResponse,
} from "./kv-encoding.ts";
import { nextSlice, SliceSource } from "./slice-source.ts";

/** Larger responses are sent in slices. */
export const largeResponseBytes = 256 * 1024;
/** Key-values that are already in memory are encoded into slices of about this size. */
const sliceBytes = 64 * 1024;

/** Key-values that are still in the store, and how they become a slice. */
interface StoredPart {
  readonly stored: StoredPayloads;
  encode(payloads: readonly Payload[]): Buffer;
}

type Parts = Generator<Buffer | StoredPart, void>;

interface SourceOptions {
  /** Encoded size of the response. */
  readonly length: number;
  readonly kv: Pick<MemberKv, "pace">;
  /** Called once, when the response was read or is no longer wanted. */
  onClose(): void;
}

/**
 * Produces a large response slice by slice. Key-values that are already in memory are encoded immediately, because each
 * would otherwise keep its whole page alive, even after the cache has evicted that page.
 */
export class ResponseSource extends SliceSource {
  readonly response: Pick<Response<unknown>, "header">;

  constructor(response: Response<OperationResult>, { length, kv, onClose }: SourceOptions) {
    super({ length, onClose, next: readParts([...splitIntoParts(response)].reverse(), kv) });
    this.response = { header: response.header };
  }
}

/** @param parts - the parts in reverse order, because they are popped from the end */
function readParts(parts: (Buffer | StoredPart)[], kv: SourceOptions["kv"]): () => Buffer | Promise<Buffer> {
  let leftCount = 0;
  let nextStored: () => Buffer | Promise<Buffer>;
  return () => {
    if (leftCount > 0) return nextStored();
    const part = parts.pop()!;
    if (Buffer.isBuffer(part)) return part;
    const reader = kv.pace(part.stored.read(), part.stored.held);
    leftCount = part.stored.count;
    nextStored = () =>
      nextSlice(reader, (payloads) => {
        leftCount -= payloads.length;
        return part.encode(payloads);
      });
    return nextStored();
  };
}

/** The key-values of a result that are still in the store. */
export function* listStored(result: OperationResult): Generator<StoredPayloads, void> {
  if (result.kind === "txn") for (const response of result.responses) yield* listStored(response);
  else if (result.stored !== undefined) yield result.stored;
}

function* splitIntoParts({ header, result }: Response<OperationResult>): Parts {
  if (result.kind === "txn") return yield* txnParts({ header, result });
  const { revision, stored } = result;
  switch (result.kind) {
    case "range": {
      const rest = { kind: "range", revision, more: false, count: 0 } as const;
      yield encode(rangeResponse, { header, result: { ...result, payloads: [], stored: undefined } });
      return yield* keyValueParts({ payloads: result.payloads, stored }, (payloads) =>
        encode(rangeResponse, { header: undefined, result: { ...rest, payloads } }),
      );
    }
    case "deleteRange": {
      const rest = { kind: "deleteRange", revision, deleted: 0 } as const;
      yield encode(deleteRangeResponse, { header, result: { ...result, previous: [], stored: undefined } });
      return yield* keyValueParts({ payloads: result.previous, stored }, (previous) =>
        encode(deleteRangeResponse, { header: undefined, result: { ...rest, previous } }),
      );
    }
    case "put":
      yield encode(putResponse, { header, result: { ...result, stored: undefined } });
      return yield* keyValueParts({ payloads: [], stored }, ([previous]) =>
        encode(putResponse, { header: undefined, result: { kind: "put", revision, previous } }),
      );
  }
}

function* txnParts({ header, result }: Response<TxnResult>): Parts {
  yield encode(txnResponse, { header, result: { ...result, responses: [] } });
  let gathered: OperationResult[] = [];
  let gatheredBytes = 0;
  const encodeGathered = (): Buffer => {
    const part = { ...result, succeeded: false, responses: gathered };
    gathered = [];
    gatheredBytes = 0;
    return encode(txnResponse, { header: undefined, result: part });
  };
  for (const response of result.responses) {
    const bytes = sizeOperation(response);
    if (bytes > sliceBytes || !listStored(response).next().done) {
      yield encodeGathered();
      yield operationHead(response, bytes);
      yield* splitIntoParts({ header: innerHeader(response), result: response });
      continue;
    }
    gathered.push(response);
    gatheredBytes += bytes;
    if (gatheredBytes >= sliceBytes) yield encodeGathered();
  }
  yield encodeGathered();
}

function* keyValueParts(
  { payloads, stored }: { readonly payloads: readonly Payload[]; readonly stored: StoredPayloads | undefined },
  encodeSome: StoredPart["encode"],
): Parts {
  if (stored !== undefined) yield { stored, encode: encodeSome };
  for (let next = 0; next < payloads.length;) {
    const first = next;
    for (let bytes = 0; next < payloads.length && bytes < sliceBytes; next++) {
      bytes += payloads[next]!.end - payloads[next]!.start;
    }
    yield encodeSome(payloads.slice(first, next));
  }
}

function encode<Result>(encoder: MessageEncoder<Response<Result>>, response: Response<Result>): Buffer {
  const into = Buffer.allocUnsafe(encoder.size(response));
  encoder.writeBefore(response, into, into.length);
  return into;
}

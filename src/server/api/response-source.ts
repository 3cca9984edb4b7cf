// Responses that are too large to build at once: they are encoded in slices, as fast as the client reads.
//
// Fields may come in any order on the wire, and repeated ones in parts. So each slice is a response of the same type:
// the first has everything but the key-values, the others have the key-values.

import type { MessageEncoder } from "../../wire/grpc/index.ts";
import type { PullSource } from "../../wire/http2/index.ts";
import type { DeleteRangeResult, OperationResult, Payload, RangeResult, TxnResult } from "../core/index.ts";
import {
  deleteRangeResponse,
  innerHeader,
  operationHead,
  type Response,
  rangeResponse,
  sizeOperation,
  txnResponse,
} from "./kv-encoding.ts";

/** Larger responses are sent in slices. */
export const largeResponseBytes = 256 * 1024;
/** Bytes of key-values encoded at a time. */
export const sliceBytes = 64 * 1024;

type Slices = Generator<Buffer, void>;
export type LargeResult = RangeResult | DeleteRangeResult | TxnResult;

export class ResponseSource implements PullSource {
  readonly length: number;
  readonly response: Response<LargeResult>;
  readonly #slices: Slices;
  readonly #onClose: () => void;
  #rest: Buffer = Buffer.alloc(0);

  constructor(
    response: Response<LargeResult>,
    /**
     * `length`: encoded size of the response. `onClose`: called once, when the response was read or is no longer
     * wanted.
     */
    { length, onClose }: { readonly length: number; readonly onClose: () => void },
  ) {
    this.length = length;
    this.response = response;
    this.#slices = slicesOf(response);
    this.#onClose = onClose;
  }

  pull(maxBytes: number): Buffer {
    while (this.#rest.length === 0) this.#rest = this.#slices.next().value!;
    const part = this.#rest.subarray(0, maxBytes);
    this.#rest = this.#rest.subarray(part.length);
    return part;
  }

  close(): void {
    this.#onClose();
  }
}

function slicesOf({ header, result }: Response<LargeResult>): Slices {
  switch (result.kind) {
    case "range":
      return rangeSlices({ header, result });
    case "deleteRange":
      return deleteRangeSlices({ header, result });
    case "txn":
      return txnSlices({ header, result });
  }
}

function* rangeSlices({ header, result }: Response<RangeResult>): Slices {
  yield encode(rangeResponse, { header, result: { ...result, payloads: [] } });
  const rest = { ...result, more: false, count: 0 };
  for (const payloads of keyValueSlices(result.payloads)) {
    yield encode(rangeResponse, { header: undefined, result: { ...rest, payloads } });
  }
}

function* deleteRangeSlices({ header, result }: Response<DeleteRangeResult>): Slices {
  yield encode(deleteRangeResponse, { header, result: { ...result, previous: [] } });
  const rest = { ...result, deleted: 0 };
  for (const previous of keyValueSlices(result.previous)) {
    yield encode(deleteRangeResponse, { header: undefined, result: { ...rest, previous } });
  }
}

function* txnSlices({ header, result }: Response<TxnResult>): Slices {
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
    if (bytes > sliceBytes && response.kind !== "put") {
      yield encodeGathered();
      yield operationHead(response, bytes);
      yield* slicesOf({ header: innerHeader(response), result: response });
      continue;
    }
    gathered.push(response);
    gatheredBytes += bytes;
    if (gatheredBytes >= sliceBytes) yield encodeGathered();
  }
  yield encodeGathered();
}

function* keyValueSlices(payloads: readonly Payload[]): Generator<readonly Payload[], void> {
  for (let next = 0; next < payloads.length; ) {
    const first = next;
    for (let bytes = 0; next < payloads.length && bytes < sliceBytes; next++) {
      bytes += payloads[next]!.end - payloads[next]!.start;
    }
    yield payloads.slice(first, next);
  }
}

function encode<Result>(encoder: MessageEncoder<Response<Result>>, response: Response<Result>): Buffer {
  const into = Buffer.allocUnsafe(encoder.size(response));
  encoder.writeBefore(response, into, into.length);
  return into;
}

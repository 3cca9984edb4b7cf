import { type Clock, etcdError } from "../../platform/base/index.ts";
import { LargeMessage, type MessageEncoder } from "../../wire/grpc/index.ts";
import { etcdserverpb, services } from "../../wire/protobuf/index.ts";
import type { Member, OperationResult, Payload } from "../core/index.ts";
import { checkDeleteRange, checkPut, checkRange, checkTxn } from "./check-kv.ts";
import { checkRangeOnLearner } from "./gate.ts";
import {
  deleteRangeResponse,
  type HeaderStamp,
  putResponse,
  type Response,
  rangeResponse,
  txnResponse,
} from "./kv-encoding.ts";
import { pendingSliceBytesMax } from "./limits.ts";
import { type Caller, type Method, unary } from "./method.ts";
import { PendingResponses } from "./pending-responses.ts";
import { rangeStreamMethod } from "./range-stream.ts";
import { recorded, recordFailed } from "./recorded-write.ts";
import { type LargeResult, largeResponseBytes, ResponseSource, sliceBytes } from "./response-source.ts";
import type { SlowCallLog } from "./slow-calls.ts";
import { boundedTxnCodec } from "./txn-request.ts";

const { CompactionResponse, ResponseHeader } = etcdserverpb;
const shapes = services["etcdserverpb.KV"];

/** etcdserverpb.KV: the key space. */
export function kvService(
  member: Member,
  { slow, clock }: { readonly slow: Pick<SlowCallLog, "startResponse">; readonly clock: Clock },
): readonly Method[] {
  const range = { ...shapes.Range, response: rangeResponse };
  const put = { ...shapes.Put, response: putResponse };
  const deleteRange = { ...shapes.DeleteRange, response: deleteRangeResponse };
  const txn = { ...shapes.Txn, request: boundedTxnCodec(member.limits.txnOperationsMax), response: txnResponse };
  const { clusterId, id: memberId } = member;
  const identity = ResponseHeader.encode(ResponseHeader.create({ clusterId, memberId }));
  const stamp = (revision: number): HeaderStamp => ({ identity, revision, raftTerm: member.raft.term });
  const pending = new PendingResponses();
  const pendingSlices = new PendingResponses(pendingSliceBytesMax);
  /** @throws {EtcdError} If too many large responses are still being read. */
  const buildResponse = <Result extends LargeResult>(
    { path, response }: { readonly path: string; readonly response: MessageEncoder<Response<Result>> },
    result: Result,
    { peer: { remoteAddress } }: Caller,
  ): Response<Result> | LargeMessage => {
    const whole = { header: stamp(result.revision), result };
    const keyValues = countKeyValues(result);
    if (keyValues <= 1) return whole;
    const length = response.size(whole);
    if (length <= largeResponseBytes) return whole;
    const keptBytes = sliceBytes + largestPayloadBytes(result);
    if (!pendingSlices.add(keptBytes)) throw etcdError("RequestTooManyRequests");
    if (!pending.add(keyValues)) {
      pendingSlices.remove(keptBytes);
      throw etcdError("RequestTooManyRequests");
    }
    const onSent = slow.startResponse({ path, remoteAddress, bytes: length });
    const onClose = (): void => {
      pending.remove(keyValues);
      pendingSlices.remove(keptBytes);
      onSent();
    };
    return new LargeMessage(new ResponseSource(whole, { length, onClose }));
  };
  return [
    unary(range, (request, caller) => {
      checkRangeOnLearner(member, request);
      checkRange(request);
      const result = member.range(request, caller.who, caller);
      return result instanceof Promise
        ? result.then((late) => buildResponse(range, late, caller))
        : buildResponse(range, result, caller);
    }),
    rangeStreamMethod({ member, pending, clock, stamp }),
    unary(put, async (request, caller) => {
      checkPut(request);
      try {
        const result = recorded(caller, await member.put(request, caller.who));
        return { header: stamp(result.revision), result };
      } catch (error) {
        return recordFailed(caller, error);
      }
    }),
    unary(deleteRange, async (request, caller) => {
      checkDeleteRange(request);
      const result = recorded(caller, await member.deleteRange(request, caller.who));
      return buildResponse(deleteRange, result, caller);
    }),
    unary(txn, async (request, caller) => {
      if (request === "too many operations") throw etcdError("TooManyOps");
      checkTxn(request, member.limits.txnOperationsMax);
      try {
        const result = recorded(caller, await member.txn(request, caller.who, caller));
        return buildResponse(txn, result, caller);
      } catch (error) {
        return recordFailed(caller, error);
      }
    }),
    unary(shapes.Compact, async (request) => {
      await member.compact(request);
      return CompactionResponse.create({ header: member.header() });
    }),
  ];
}

function largestPayloadBytes(result: OperationResult): number {
  const larger = (max: number, { start, end }: Payload): number => Math.max(max, end - start);
  switch (result.kind) {
    case "range":
      return result.payloads.reduce(larger, 0);
    case "deleteRange":
      return result.previous.reduce(larger, 0);
    case "put":
      return result.previous === undefined ? 0 : larger(0, result.previous);
    case "txn":
      return result.responses.reduce((max, one) => Math.max(max, largestPayloadBytes(one)), 0);
  }
}

function countKeyValues(result: OperationResult): number {
  switch (result.kind) {
    case "range":
      return result.payloads.length;
    case "deleteRange":
      return result.previous.length;
    case "put":
      return result.previous === undefined ? 0 : 1;
    case "txn":
      return result.responses.reduce((sum, response) => sum + countKeyValues(response), 0);
  }
}

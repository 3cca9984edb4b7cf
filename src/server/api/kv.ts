import { etcdError } from "../../platform/base/index.ts";
import { LargeMessage, type MessageEncoder } from "../../wire/grpc/index.ts";
import { etcdserverpb, services } from "../../wire/protobuf/index.ts";
import { heldStepBytes, type Member, type OperationResult, type StoredPayloads } from "../core/index.ts";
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
import { type Caller, type Method, unary } from "./method.ts";
import { rangeStreamMethod } from "./range-stream.ts";
import { recorded, recordFailed } from "./recorded-write.ts";
import { largeResponseBytes, listStored, ResponseSource } from "./response-source.ts";
import type { SlowCallLog } from "./slow-calls.ts";
import { boundedTxnCodec } from "./txn-request.ts";

const { CompactionResponse, ResponseHeader } = etcdserverpb;
const shapes = services["etcdserverpb.KV"];

/** etcdserverpb.KV: the key space. */
export function kvService(
  member: Member,
  { slow }: { readonly slow: Pick<SlowCallLog, "startResponse"> },
): readonly Method[] {
  const range = { ...shapes.Range, response: rangeResponse };
  const put = { ...shapes.Put, response: putResponse };
  const deleteRange = { ...shapes.DeleteRange, response: deleteRangeResponse };
  const txn = { ...shapes.Txn, request: boundedTxnCodec(member.limits.txnOperationsMax), response: txnResponse };
  const { clusterId, id: memberId } = member;
  const identity = ResponseHeader.encode(ResponseHeader.create({ clusterId, memberId }));
  const stamp = (revision: number): HeaderStamp => ({ identity, revision, raftTerm: member.raft.term });
  const buildResponse = <Result extends OperationResult>(
    { path, response }: { readonly path: string; readonly response: MessageEncoder<Response<Result>> },
    result: Result,
    { memory, peer: { remoteAddress } }: Caller,
  ): Response<Result> | LargeMessage | Promise<LargeMessage> => {
    const whole = { header: stamp(result.revision), result };
    const { reservedBytes } = result;
    if (reservedBytes === undefined) return whole;
    const length = response.size(whole);
    const stored = [...listStored(result)];
    if (stored.length === 0 && (length <= largeResponseBytes || isSingle(result))) {
      // From here on, the stream counts it.
      memory.shrink(reservedBytes);
      return whole;
    }
    let onSent: (() => void) | undefined;
    const message = new LargeMessage(new ResponseSource(whole, { length, kv: member.kv, onClose: () => onSent?.() }));
    const begin = (): LargeMessage => {
      onSent = slow.startResponse({ path, remoteAddress, bytes: length });
      return message;
    };
    const neededBytes = sizeInMemory(length, stored) - reservedBytes;
    if (neededBytes <= 0 || memory.tryGrow(neededBytes)) return begin();
    return memory.grow(neededBytes).then(begin, (cause: unknown) => {
      throw result.deferred === undefined ? cause : etcdError("AppliedWithoutResponse", { cause });
    });
  };
  return [
    unary(range, (request, caller) => {
      checkRangeOnLearner(member.status, request);
      checkRange(request);
      const result = member.kv.range(request, caller.who, caller);
      return result instanceof Promise
        ? result.then((late) => buildResponse(range, late, caller))
        : buildResponse(range, result, caller);
    }),
    rangeStreamMethod({ member, stamp }),
    unary(put, async (request, caller) => {
      checkPut(request);
      try {
        const result = recorded(caller, await member.kv.put(request, caller.who, caller));
        return buildResponse(put, result, caller);
      } catch (error) {
        return recordFailed(caller, error);
      }
    }),
    unary(deleteRange, async (request, caller) => {
      checkDeleteRange(request);
      try {
        const result = recorded(caller, await member.kv.deleteRange(request, caller.who, caller));
        return buildResponse(deleteRange, result, caller);
      } catch (error) {
        return recordFailed(caller, error);
      }
    }),
    unary(txn, async (request, caller) => {
      if (request === "too many operations") throw etcdError("TooManyOps");
      checkTxn(request, member.limits.txnOperationsMax);
      try {
        const result = recorded(caller, await member.kv.txn(request, caller.who, caller));
        return buildResponse(txn, result, caller);
      } catch (error) {
        return recordFailed(caller, error);
      }
    }),
    unary(shapes.Compact, async (request) => {
      await member.kv.compact(request);
      return CompactionResponse.create({ header: member.header() });
    }),
  ];
}

/** The memory of a response that is sent in slices: what is already encoded, and one slice of the rest. */
function sizeInMemory(length: number, stored: readonly StoredPayloads[]): number {
  let encodedBytes = length;
  let sliceBytes = 0;
  for (const { bytes, largestBytes } of stored) {
    encodedBytes -= bytes;
    sliceBytes = Math.max(sliceBytes, Math.min(bytes, heldStepBytes + largestBytes));
  }
  return encodedBytes + sliceBytes;
}

/** One key-value cannot be sliced. */
function isSingle(result: OperationResult): boolean {
  return result.kind === "put" || (result.kind === "range" && result.payloads.length === 1);
}

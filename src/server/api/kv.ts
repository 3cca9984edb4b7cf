import { etcdError } from "../../platform/base/index.ts";
import {
  LargeMessage,
  type MessageEncoder,
  type ServerCall,
  type ServiceMethod,
  unary,
} from "../../wire/grpc/index.ts";
import { etcdserverpb, services } from "../../wire/protobuf/index.ts";
import { heldStepBytes, type Member, type OperationResult, type StoredPayloads } from "../core/index.ts";
import { identify } from "./call-credentials.ts";
import { reportFailedWrite, reportWrite } from "./call-writes.ts";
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
import { rangeStreamMethod } from "./range-stream.ts";
import { largeResponseBytes, listStored, ResponseSource } from "./response-source.ts";
import type { SlowCallLog } from "./slow-calls.ts";
import { boundedTxnCodec } from "./txn-request.ts";

const { CompactionResponse, ResponseHeader } = etcdserverpb;
const shapes = services["etcdserverpb.KV"];

/** etcdserverpb.KV: the key space. */
export function kvService(
  member: Member,
  { slow }: { readonly slow: Pick<SlowCallLog, "startResponse"> },
): readonly ServiceMethod[] {
  const range = { ...shapes.Range, response: rangeResponse };
  const put = { ...shapes.Put, response: putResponse };
  const deleteRange = { ...shapes.DeleteRange, response: deleteRangeResponse };
  const txn = { ...shapes.Txn, request: boundedTxnCodec(member.limits.txnOperationsMax), response: txnResponse };
  const { clusterId, id: memberId } = member;
  const identity = ResponseHeader.encode(ResponseHeader.create({ clusterId, memberId }));
  const stamp = (revision: number): HeaderStamp => ({ identity, revision, raftTerm: member.raft.appliedTerm });
  const buildResponse = <Result extends OperationResult>(
    { response }: { readonly response: MessageEncoder<Response<Result>> },
    result: Result,
    call: ServerCall,
  ): Response<Result> | LargeMessage | Promise<LargeMessage> => {
    const whole = { header: stamp(result.revision), result };
    const { reservedBytes } = result;
    if (reservedBytes === undefined) return whole;
    const { memory } = call;
    const length = response.size(whole);
    const stored = [...listStored(result)];
    if (stored.length === 0 && (length <= largeResponseBytes || isSingle(result))) {
      // From here on, the HTTP/2 stream accounts for the memory of the response.
      memory.shrink(reservedBytes);
      return whole;
    }
    let onSent: (() => void) | undefined;
    const message = new LargeMessage(new ResponseSource(whole, { length, kv: member.kv, onClose: () => onSent?.() }));
    const begin = (): LargeMessage => {
      onSent = slow.startResponse(call, length);
      return message;
    };
    const neededBytes = sizeInMemory(length, stored) - reservedBytes;
    if (neededBytes <= 0 || memory.tryGrow(neededBytes)) return begin();
    return memory.grow(neededBytes).then(begin, (cause: unknown) => {
      throw result.deferred === undefined ? cause : etcdError("AppliedWithoutResponse", { cause });
    });
  };
  return [
    unary(range, (request, call) => {
      checkRangeOnLearner(member.status, request);
      checkRange(request);
      const result = member.kv.range(request, identify(member, call), call);
      return result instanceof Promise
        ? result.then((late) => buildResponse(range, late, call))
        : buildResponse(range, result, call);
    }),
    rangeStreamMethod({ member, stamp }),
    unary(put, async (request, call) => {
      checkPut(request);
      try {
        const result = reportWrite(call, await member.kv.put(request, identify(member, call), call));
        return buildResponse(put, result, call);
      } catch (error) {
        return reportFailedWrite(call, error);
      }
    }),
    unary(deleteRange, async (request, call) => {
      checkDeleteRange(request);
      try {
        const result = reportWrite(call, await member.kv.deleteRange(request, identify(member, call), call));
        return buildResponse(deleteRange, result, call);
      } catch (error) {
        return reportFailedWrite(call, error);
      }
    }),
    unary(txn, async (request, call) => {
      if (request === "too many operations") throw etcdError("TooManyOps");
      checkTxn(request, member.limits.txnOperationsMax);
      try {
        const result = reportWrite(call, await member.kv.txn(request, identify(member, call), call));
        return buildResponse(txn, result, call);
      } catch (error) {
        return reportFailedWrite(call, error);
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

/** Whether the result has a single key-value, which cannot be split into slices. */
function isSingle(result: OperationResult): boolean {
  return result.kind === "put" || (result.kind === "range" && result.payloads.length === 1);
}

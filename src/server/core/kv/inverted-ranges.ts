// A range that ends before it begins has no keys, and is permitted if its first key is. Upstream members deny some of
// those at apply, depending on the shape of their tree of permissions, and would skip the writes of such a transaction.
// They do follow that rule for a range that ends where it begins, which has the same effect.
import type { etcdserverpb } from "../../../wire/protobuf/index.ts";

type TxnRequest = etcdserverpb.TxnRequest;
type RequestOp = etcdserverpb.RequestOp;

/** An equivalent transaction without inverted ranges. It recurses, so it is only for a client's validated request. */
export function withoutInvertedRanges(request: TxnRequest): TxnRequest {
  const { compare, success, failure } = request;
  return { ...request, compare: compare.map(clamp), success: success.map(clampIn), failure: failure.map(clampIn) };
}

function clampIn(operation: RequestOp): RequestOp {
  const { requestRange, requestDeleteRange, requestTxn } = operation;
  if (requestRange !== undefined) return { ...operation, requestRange: clamp(requestRange) };
  if (requestDeleteRange !== undefined) return { ...operation, requestDeleteRange: clamp(requestDeleteRange) };
  return requestTxn === undefined ? operation : { ...operation, requestTxn: withoutInvertedRanges(requestTxn) };
}

function clamp<Ranged extends { readonly key: Buffer; readonly rangeEnd: Buffer }>(range: Ranged): Ranged {
  const { key, rangeEnd } = range;
  const hasEnd = rangeEnd.length > 1 || (rangeEnd.length === 1 && rangeEnd[0] !== 0);
  return hasEnd && Buffer.compare(rangeEnd, key) < 0 ? { ...range, rangeEnd: key } : range;
}

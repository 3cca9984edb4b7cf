// A transaction fails as a whole if one of its ranges asks for a compacted or future revision. Upstream members up to
// 3.6 drop the outermost ranges from a transaction that another member has proposed, before they check it: they would
// apply its writes while the proposer does not. They do check nested ranges, so each range with a revision is proposed
// in a nested transaction of its own.
import type { TxnResult } from "../../../store/apply/index.ts";
import { etcdserverpb } from "../../../wire/protobuf/index.ts";

type TxnRequest = etcdserverpb.TxnRequest;
type RequestOp = etcdserverpb.RequestOp;
const { RequestOp, TxnRequest } = etcdserverpb;

function hasRevision({ requestRange }: RequestOp): boolean {
  return requestRange !== undefined && requestRange.revision !== 0n;
}

function nest(operation: RequestOp): RequestOp {
  if (!hasRevision(operation)) return operation;
  return RequestOp.create({ requestTxn: TxnRequest.create({ success: [operation] }) });
}

/**
 * Proposes the transaction so that every member checks its revisions, and returns the result of the original request.
 */
export function withRevisionChecks(
  request: TxnRequest,
  propose: (request: TxnRequest) => Promise<TxnResult>,
): Promise<TxnResult> {
  const { compare, success, failure } = request;
  if (!success.some(hasRevision) && !failure.some(hasRevision)) return propose(request);
  const nested = TxnRequest.create({ compare, success: success.map(nest), failure: failure.map(nest) });
  return propose(nested).then((result) => {
    const operations = result.succeeded ? success : failure;
    const responses = result.responses.map((response, at) =>
      response.kind === "txn" && hasRevision(operations[at]!) ? response.responses[0]! : response,
    );
    return { ...result, responses };
  });
}

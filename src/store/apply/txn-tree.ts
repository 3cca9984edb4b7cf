import type { etcdserverpb } from "../../wire/protobuf/index.ts";

type TxnRequest = etcdserverpb.TxnRequest;

/**
 * A transaction and those nested in both of its branches, parents before their children. An upstream member can commit
 * a transaction that is nested deeper than the call stack allows, so nothing in this module walks the tree by
 * recursion.
 */
export function allTxns(request: TxnRequest): readonly TxnRequest[] {
  const txns = [request];
  for (const { success, failure } of txns) {
    for (const { requestTxn } of success) if (requestTxn !== undefined) txns.push(requestTxn);
    for (const { requestTxn } of failure) if (requestTxn !== undefined) txns.push(requestTxn);
  }
  return txns;
}

import { etcdserverpb, services } from "../../wire/protobuf/index.ts";
import type { Calls } from "./calls.ts";
import { rejectUnknown } from "./check-options.ts";
import { EncodedCondition, EncodedOperation } from "./encoded.ts";
import type { Operation, Transaction, TransactionResult } from "./transaction-types.ts";
import type { CallOptions } from "./types.ts";

const { TxnRequest } = etcdserverpb;
const { Txn } = services["etcdserverpb.KV"];

type AnyOperations = readonly Operation<unknown>[];

/** @throws {TypeError} */
export function transactionRequest<Do extends AnyOperations, Else extends AnyOperations>(
  transaction: Transaction<Do, Else>,
): etcdserverpb.TxnRequest {
  rejectUnknown(transaction, ["if", "do", "else"], "a transaction");
  const { if: conditions = [], do: wanted = [], else: other = [] } = transaction;
  return TxnRequest.create({
    compare: conditions.map((condition) => {
      if (condition instanceof EncodedCondition) return condition.message;
      throw new TypeError("Invalid condition; create one with compare(key)");
    }),
    success: wanted.map((operation) => encoded(operation).message),
    failure: other.map((operation) => encoded(operation).message),
  });
}

function encoded(operation: Operation<unknown>): EncodedOperation<unknown> {
  if (operation instanceof EncodedOperation) return operation;
  throw new TypeError("Invalid operation; create one with op");
}

export function transactionResult<Do extends AnyOperations, Else extends AnyOperations>(
  transaction: Transaction<Do, Else>,
  { responses, succeeded }: etcdserverpb.TxnResponse,
  revision: number,
): TransactionResult<Do, Else> {
  const operations: AnyOperations = (succeeded ? transaction.do : transaction.else) ?? [];
  const results = operations.map((operation, index) => encoded(operation).read(responses[index]!, revision));
  return { succeeded, revision, results } as unknown as TransactionResult<Do, Else>;
}

/** @throws {TypeError} @throws {EtcdError} */
export async function transact<Do extends AnyOperations, Else extends AnyOperations>(
  calls: Calls,
  transaction: Transaction<Do, Else>,
  options: CallOptions,
): Promise<TransactionResult<Do, Else>> {
  const response = await calls.unary(Txn, transactionRequest(transaction), options);
  return transactionResult(transaction, response, response.header?.revision ?? 0);
}

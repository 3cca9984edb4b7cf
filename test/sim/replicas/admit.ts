import { EtcdError } from "../../../src/platform/base/index.ts";
import { checkDeleteRange, checkPut, checkTxn } from "../../../src/server/api/check-kv.ts";
import { boundedTxnCodec } from "../../../src/server/api/txn-request.ts";
import type { etcdserverpb } from "../../../src/wire/protobuf/index.ts";
import { nestTxn } from "../../../src/wire/protobuf/testing/nest-txn.ts";
import { operationsMax, type RandomRequest, requestBytesMax } from "./random-requests.ts";

export type Admission =
  /** `fields` as the API has decoded them. */
  | { readonly kind: "accepted"; readonly fields: Partial<etcdserverpb.InternalRaftRequest> }
  /**
   * Valid, but beyond the appliance's limits. An upstream member accepts it, at least with a higher `--max-txn-ops`.
   */
  | { readonly kind: "upstream only" }
  | { readonly kind: "invalid"; readonly error: string };

/** Runs the checks of the appliance's API. */
export function admit({ fields, depth }: RandomRequest): Admission {
  try {
    if (fields.put) checkPut(fields.put);
    if (fields.put?.value.length === requestBytesMax) throw new EtcdError("RequestTooLarge");
    if (fields.deleteRange) checkDeleteRange(fields.deleteRange);
    if (!fields.txn) return { kind: "accepted", fields };
    const bytes = nestTxn(fields.txn, depth).txn;
    const txn = boundedTxnCodec(operationsMax).decode(bytes, 0, bytes.length);
    if (txn === "too many operations")
      return isValid(fields.txn) ? { kind: "upstream only" } : { kind: "invalid", error: "TooManyOps" };
    checkTxn(txn, operationsMax);
    return { kind: "accepted", fields: { txn } };
  } catch (error) {
    if (error instanceof EtcdError) return { kind: "invalid", error: error.kind };
    throw error;
  }
}

function isValid(txn: etcdserverpb.TxnRequest): boolean {
  try {
    checkTxn(txn, Number.POSITIVE_INFINITY);
    return true;
  } catch {
    return false;
  }
}

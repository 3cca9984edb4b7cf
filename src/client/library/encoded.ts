import type { etcdserverpb } from "../../wire/protobuf/index.ts";
import type { Condition, Operation } from "./transaction-types.ts";

export class EncodedCondition implements Condition {
  readonly kind = "condition";
  readonly message: etcdserverpb.Compare;

  constructor(message: etcdserverpb.Compare) {
    this.message = message;
  }
}

export class EncodedOperation<Result> implements Operation<Result> {
  readonly kind = "operation";
  readonly message: etcdserverpb.RequestOp;
  readonly read: (response: etcdserverpb.ResponseOp, revision: number) => Result;

  constructor(message: etcdserverpb.RequestOp, read: (response: etcdserverpb.ResponseOp, revision: number) => Result) {
    this.message = message;
    this.read = read;
  }
}

// Requests to the v2 store. Members up to 3.5 also use them for the cluster's version and their own attributes.

import type { etcdserverpb } from "../../wire/protobuf/index.ts";
import { decodeV2Request } from "../membership/index.ts";
import type { V2Result } from "../v2store/index.ts";
import type { ReplicatedState, V2Form } from "./replicated-state.ts";
import { begin, type Unfinished } from "./steps.ts";

/** @returns `Unfinished` if it deletes very many keys */
export function applyV2(
  { cluster, v2 }: Pick<ReplicatedState, "cluster" | "v2">,
  request: etcdserverpb.Request,
  form: V2Form = "old",
): V2Result | Unfinished<V2Result> {
  if (decodeV2Request(request) !== undefined) {
    cluster.applyV2(request, form);
    return undefined;
  }
  return begin(v2.apply(request, cluster.version));
}

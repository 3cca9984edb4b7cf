import { etcdserverpb } from "../../../wire/protobuf/index.ts";
import type { Proposer } from "./proposer.ts";

export type V2Proposer = Pick<Proposer, "request" | "v2Request">;

/** Proposes a v2 request that appliances apply, and upstream members of every version skip. */
export function proposeHidden(proposer: V2Proposer, request: etcdserverpb.Request): Promise<unknown> {
  return proposer.request({ v2BesideRange: request, range: etcdserverpb.RangeRequest.create() });
}

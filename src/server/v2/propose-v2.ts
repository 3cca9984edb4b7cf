import { mayPropose } from "../../apply/index.ts";
import type { V2Result } from "../../v2store/index.ts";
import { etcdserverpb } from "../../wire/protobuf/index.ts";
import type { Proposer } from "../consensus/proposer.ts";

const { RangeRequest } = etcdserverpb;

export type V2Proposer = Pick<Proposer, "request" | "v2Request">;

/** Proposes a request to the v2 store in a form that all members of the cluster can read, or at least ignore. */
export async function proposeV2(
  proposer: V2Proposer,
  request: etcdserverpb.Request,
  clusterVersion: string | undefined,
): Promise<V2Result> {
  const beside = { v2BesideRange: request };
  const result = mayPropose(beside, clusterVersion)
    ? await proposer.request({ ...beside, range: RangeRequest.create() })
    : await proposer.v2Request(request);
  return result as V2Result;
}

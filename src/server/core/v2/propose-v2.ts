import { isNewer } from "../../../store/membership/index.ts";
import type { V2Result } from "../../../store/v2store/index.ts";
import type { etcdserverpb } from "../../../wire/protobuf/index.ts";
import { proposeHidden, type V2Proposer } from "../consensus/hidden-v2.ts";
import type { OldestVersion } from "../membership/member-versions.ts";

export interface V2ProposalDeps {
  readonly proposer: V2Proposer;
  readonly oldestVersion: OldestVersion;
}

/** Upstream members up to 3.5 have a v2 store and need the request in its own form. Later ones panic on that form. */
export async function proposeV2(
  { proposer, oldestVersion }: V2ProposalDeps,
  request: etcdserverpb.Request,
): Promise<V2Result> {
  const version = await oldestVersion();
  const isOld = version !== undefined && isNewer("3.6.0", version);
  return (await (isOld ? proposer.v2Request(request) : proposeHidden(proposer, request))) as V2Result;
}

import { isNewer } from "../../../store/membership/index.ts";
import type { V2Result } from "../../../store/v2store/index.ts";
import type { etcdserverpb } from "../../../wire/protobuf/index.ts";
import { proposeHidden, type V2Proposer } from "../consensus/hidden-v2.ts";
import type { OldestVersion } from "../membership/member-versions.ts";

export interface V2ProposalDeps {
  readonly proposer: V2Proposer;
  readonly oldestVersion: OldestVersion;
}

/**
 * Proposes a v2 request. Upstream members up to 3.5 have a v2 store and need the plain v2 encoding. Later versions
 * panic on that encoding, so the request is hidden from upstream unless the oldest version is below 3.6.
 */
export async function proposeV2(
  { proposer, oldestVersion }: V2ProposalDeps,
  request: etcdserverpb.Request,
): Promise<V2Result> {
  const version = await oldestVersion();
  const isOld = version !== undefined && isNewer("3.6.0", version);
  return (await (isOld ? proposer.v2Request(request) : proposeHidden(proposer, request))) as V2Result;
}

import {
  encodeClusterChange,
  encodeV2Change,
  hasV34Members,
  isVersionDecided,
  type PublishedChange,
} from "../../../store/membership/index.ts";
import { proposeHidden, type V2Proposer } from "../consensus/hidden-v2.ts";
import type { ChangeForm } from "./cluster.ts";

export type ChangeProposer = V2Proposer;

/**
 * Chooses the log encoding of a change. Upstream 3.4 panics on the new form, and 3.7.1 on the old form.
 *
 * While the cluster version is undecided, a member that has not started yet may run either version. The change is then
 * hidden from upstream members, and `Republisher` proposes it again later. A version change uses the form of its new
 * version, because all members run at least that version.
 */
export function formFor(change: PublishedChange, clusterVersion: string | undefined): ChangeForm {
  const version = change.kind === "version" ? change.version : clusterVersion;
  if (!isVersionDecided(version)) return "hidden";
  return hasV34Members(version) ? "old" : "new";
}

/**
 * Proposes a member's attributes, or the cluster's version, in a form that no member fails on.
 * @param clusterVersion - must be current: a member that is still catching up knows an earlier one
 */
export function proposeChange(
  proposer: ChangeProposer,
  change: PublishedChange,
  clusterVersion: string | undefined,
): Promise<unknown> {
  switch (formFor(change, clusterVersion)) {
    case "new":
      return proposer.request(encodeClusterChange(change));
    case "old":
      return proposer.v2Request(encodeV2Change(change));
    case "hidden":
      return proposeHidden(proposer, encodeV2Change(change));
  }
}

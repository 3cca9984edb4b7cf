import { createCondition, type Finding, type MemberSetup } from "../../../platform/base/index.ts";
import type { Settings } from "../../../platform/config/index.ts";
import type { Member } from "../../core/index.ts";
import { admitsAnyHost, compareCluster, compareRole } from "../../process/index.ts";
import { describeAutoCompaction } from "./peer-comparison.ts";

/** The conditions in which a member's data does not fit its settings. */
export function listMemberMismatches(settings: Settings, { members, raft, status }: Member): Finding[] {
  // A member without a leader may not have applied its first members yet.
  const isComparable = raft.leader !== 0n && members.removedIds().length === 0;
  // Whoever has the key for JWTs can sign a token for root.
  const needsPassword = !settings.clientCertAuth && !settings.authToken.startsWith("jwt");
  return [
    ...compareRole(settings, "member"),
    ...(isComparable ? compareCluster(settings, status.peers) : []),
    ...(needsPassword && status.lacksAdminPassword ? [createCondition("admin-locked-out", settings.name)] : []),
  ];
}

export function describeSetup(settings: Settings, { status }: Member): MemberSetup {
  return {
    autoCompaction: describeAutoCompaction(settings),
    isOpen: admitsAnyHost(settings) && !status.isAuthEnabled,
  };
}

// A guided command observes the cluster, plans with a pure function, and leaves the steps to `prepareTask` and
// `runTask`. A plan follows from the observation alone, so a repeated command completes an interrupted one.

import type { AddLearner, AddMember } from "./actions/add-member.ts";
import type { DowngradeCluster } from "./actions/downgrade.ts";
import type { ForceNewCluster, WriteRecoveredCluster } from "./actions/force-new-cluster.ts";
import type { AddSelf, PromoteSelf, StartSelf, WriteOwnSettings } from "./actions/join.ts";
import type { MoveMember } from "./actions/move-member.ts";
import type { ListenOnAddress, WriteMemberList } from "./actions/open-to-members.ts";
import type { ChangeOwnTls, IssueOwnCertificate, SecurePeerUrls, VerifyTls } from "./actions/own-tls.ts";
import type { ChangeRemoteTls } from "./actions/remote-tls.ts";
import type { RemoveMember } from "./actions/remove-member.ts";
import type { RestartMember } from "./actions/restart-member.ts";
import type { RevokeFormer, RevokeMachines } from "./actions/revoke.ts";
import type { WriteJoinFiles } from "./actions/write-join-files.ts";

/** What to do, as data. The action of the same name says how. */
export type PlannedStep =
  | ChangeRemoteTls
  | IssueOwnCertificate
  | ChangeOwnTls
  | VerifyTls
  | SecurePeerUrls
  | DowngradeCluster
  | ForceNewCluster
  | WriteRecoveredCluster
  | RestartMember
  | MoveMember
  | RevokeFormer
  | AddSelf
  | WriteOwnSettings
  | StartSelf
  | PromoteSelf
  | AddMember
  | AddLearner
  | WriteMemberList
  | ListenOnAddress
  | WriteJoinFiles
  | RemoveMember
  | RevokeMachines;

/** See `Task` for the fields that both have. */
export interface Plan {
  readonly title: string;
  readonly notes: readonly string[];
  readonly steps: readonly PlannedStep[];
  readonly details?: object;
  /**
   * The file for what the cluster cannot tell a repeated command. Its text, if given, is written before the first
   * effect. The file is removed after the last step.
   */
  readonly progress?: { readonly path: string; readonly text?: string | undefined };
  /** A directory whose join files for TLS are removed after the last step. */
  readonly removesJoinFilesIn?: string;
}

/** @param state - Completes "Nothing to do: ". */
export function nothingToDo(state: string, ...notes: string[]): Plan {
  return { title: state, notes, steps: [] };
}

/** A progress file in JSON. One that is damaged counts as missing. */
export function parseProgress<Progress>(text: string | undefined): Progress | undefined {
  try {
    return (JSON.parse(text ?? "") as Progress | null) ?? undefined;
  } catch {
    return undefined;
  }
}

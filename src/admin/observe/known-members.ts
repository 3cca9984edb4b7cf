// Finds the members of this machine's cluster, without needing a quorum or a login. ETCD_INITIAL_CLUSTER is used only
// as a last resort, because the first membership change makes it outdated.

import { type ClusterMember, formatHexId } from "../../platform/base/index.ts";
import type { Settings } from "../../platform/config/index.ts";
import { readMovedPeers, readRecordedMembers } from "../../store/datadir/layout/index.ts";
import { getPeerTls } from "../peer-queries.ts";
import { hasOwnPeerUrl, isOwnMember, type PeerView, queryOwnViews, queryPeerViews } from "./peer-members.ts";

interface KnownMember extends Omit<ClusterMember, "id"> {
  /** Undefined if the list is from the settings, which have no client URLs either. */
  readonly id: bigint | undefined;
}

type MembersSource =
  /** A running member: this machine's, or another one of its cluster. */
  | { readonly kind: "member"; readonly peerUrl: string; readonly isLocal: boolean }
  /** What this machine's member knew when it stopped. */
  | { readonly kind: "data-directory" | "peers-file" }
  /** ETCD_INITIAL_CLUSTER, which may be outdated. */
  | { readonly kind: "settings" };

export interface KnownMembers {
  /** Lacks this machine's member if the cluster has removed it. */
  readonly members: readonly KnownMember[];
  readonly source: MembersSource;
}

/** Never fails: a source that cannot be read is skipped. */
export async function findKnownMembers(settings: Settings): Promise<KnownMembers> {
  const [local] = await queryOwnViews(settings);
  const fromView = (view: PeerView): KnownMembers => ({
    members: view.members,
    source: { kind: "member", peerUrl: view.peerUrl, isLocal: view === local },
  });
  if (local !== undefined && local.state?.leader !== "0") return fromView(local);
  // A member without a leader may have missed changes.
  const known = local === undefined ? await recall(settings) : fromView(local);
  const others = [...known.members, ...listConfigured(settings)].filter((member) => !isOwnMember(settings, member));
  const views = await queryPeerViews(getPeerTls(settings), [...new Set(others.flatMap(({ peerUrls }) => peerUrls))]);
  const related = views.filter((view) => isSameCluster(view, { settings, known }));
  const [newest] = [...(local === undefined ? [] : [local]), ...related].sort(byNewestLog);
  return newest === undefined ? known : fromView(newest);
}

/** Returns a phrase that names the source in messages. */
export function describeMembersSource(source: MembersSource): string {
  switch (source.kind) {
    case "member":
      return source.isLocal ? "the running member" : `the member at ${source.peerUrl}`;
    case "data-directory":
      return "the data directory";
    case "peers-file":
      return "the member's last run";
    case "settings":
      return "ETCD_INITIAL_CLUSTER";
  }
}

async function recall(settings: Settings): Promise<KnownMembers> {
  const stored = await readStoredMembers(settings.dataDir).catch(() => []);
  if (stored.length > 0) return { members: stored, source: { kind: "data-directory" } };
  const recorded = await readRecordedMembers(settings.dataDir);
  if (recorded !== undefined) return { members: recorded, source: { kind: "peers-file" } };
  return { members: listConfigured(settings), source: { kind: "settings" } };
}

/**
 * Reads the members from the stopped member's data, and applies the new peer URLs of an offline move.
 * @throws {Error}
 */
async function readStoredMembers(dataDir: string): Promise<KnownMember[]> {
  const members = await (await import("../../store/datadir/index.ts")).stoppedMembers(dataDir);
  const moved = await readMovedPeers(dataDir);
  return members.map((member) => ({ ...member, peerUrls: moved?.[formatHexId(member.id)]?.to ?? member.peerUrls }));
}

function listConfigured({ initialCluster }: Settings): KnownMember[] {
  return initialCluster.map(({ name, peerUrls }) => {
    return { id: undefined, name, peerUrls: peerUrls.map(({ href }) => href), clientUrls: [], isLearner: false };
  });
}

/**
 * Whether the view is from this machine's cluster. An old address may now belong to an unrelated or a restored
 * cluster, and neither shares a member ID with this cluster. If no IDs are known, the view must list this machine's
 * member by name and peer URL.
 */
function isSameCluster(
  { members }: PeerView,
  { settings, known }: { readonly settings: Settings; readonly known: KnownMembers },
): boolean {
  if (known.source.kind !== "settings") return members.some(({ id }) => known.members.some((one) => one.id === id));
  return members.some((member) => isOwnMember(settings, member) && hasOwnPeerUrl(settings, member));
}

function byNewestLog({ state: a }: PeerView, { state: b }: PeerView): number {
  return (b?.lastTerm ?? 0) - (a?.lastTerm ?? 0) || (b?.lastIndex ?? 0) - (a?.lastIndex ?? 0);
}

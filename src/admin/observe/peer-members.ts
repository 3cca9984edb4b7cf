// The member list as a peer port reports it. This needs neither a quorum nor a login.

import { includesUrl } from "../../platform/address/index.ts";
import { type ClusterMember, formatHexId } from "../../platform/base/index.ts";
import type { Settings } from "../../platform/config/index.ts";
import { getPeerTls, localPeerUrls, type PeerState, type PeerTls, queryPeer, queryPeerState } from "../peer-queries.ts";

/** What one member knows. Without a leader, it may be outdated. */
export interface PeerView {
  readonly peerUrl: string;
  /** In hex. */
  readonly clusterId: string | undefined;
  /** Empty if the member has just joined. */
  readonly members: readonly ClusterMember[];
  /** Undefined for upstream etcd, which does not say which member it is. */
  readonly state: PeerState | undefined;
}

/** @throws {Error} without a member list */
export async function queryPeerView(tls: PeerTls | undefined, peerUrl: string): Promise<PeerView> {
  const { decodeMembers } = await import("../../store/membership/index.ts");
  const [{ clusterId, status, text }, state] = await Promise.all([
    queryPeer(tls, peerUrl, "/members"),
    queryPeerState(tls, peerUrl),
  ]);
  if (status !== 200) throw new Error(`${peerUrl} returned status ${status}`);
  return { peerUrl, clusterId, members: decodeMembers(text), state: typeof state === "string" ? undefined : state };
}

/** The views of those that respond, in the order of the URLs. */
export async function queryPeerViews(tls: PeerTls | undefined, peerUrls: readonly string[]): Promise<PeerView[]> {
  const views = await Promise.all(peerUrls.map((peerUrl) => queryPeerView(tls, peerUrl).catch(() => [])));
  return views.flat();
}

/**
 * The views of this machine's member; none if it does not run. Another member may respond at its URLs, for example
 * after two machines have swapped their addresses.
 * @param address - An additional address of this machine.
 */
export async function queryOwnViews(settings: Settings, address?: string): Promise<PeerView[]> {
  const own: PeerView[] = [];
  for (const view of await queryPeerViews(getPeerTls(settings), localPeerUrls(settings, address))) {
    if (await isFromOwnMember(settings, view)) own.push(view);
  }
  return own;
}

async function isFromOwnMember(settings: Settings, { members, state }: PeerView): Promise<boolean> {
  if (state === undefined) return members.some((member) => isOwnMember(settings, member));
  const responder = members.find(({ id }) => formatHexId(id) === state.member);
  if (responder === undefined) return false;
  if (isOwnMember(settings, responder)) return true;
  // A member needs a quorum to publish a new name.
  const { readMemberIds } = await import("../../store/datadir/index.ts");
  return (await readMemberIds(settings).catch(() => undefined))?.nodeId === responder.id;
}

type Listed = Pick<ClusterMember, "name" | "peerUrls">;

export function hasOwnPeerUrl({ initialAdvertisePeerUrls }: Settings, { peerUrls }: Listed): boolean {
  return initialAdvertisePeerUrls.some(({ href }) => includesUrl(peerUrls, href));
}

/** Matches by name, since a move changes the URLs. A member that has not started has no name and is matched by URL. */
export function isOwnMember(settings: Settings, member: Listed): boolean {
  return member.name === "" ? hasOwnPeerUrl(settings, member) : member.name === settings.name;
}

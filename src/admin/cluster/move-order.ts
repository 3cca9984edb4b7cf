// Assigns the new addresses, for `etcdctl cluster move` with and without --offline.

import type { ClusterMember } from "../../platform/base/index.ts";
import { invalidArgument } from "../error.ts";
import { rejectOpening } from "../init/exposure.ts";
import type { Host } from "../init/plan.ts";
import { formatPeerUrl, type JoinFile, movedFile, urlAt } from "./join-file.ts";

export interface Move<MemberReport extends ClusterMember> {
  readonly member: MemberReport;
  readonly file: JoinFile;
  /** The member's new peer URLs. */
  readonly to: readonly string[];
  /** The member's new client URL. */
  readonly clientUrl: string;
}

export interface Destination {
  /** The members to move, with their new addresses. */
  readonly hosts: readonly Host[];
  /** Whether --tls=false is given. */
  readonly allowsPlain: boolean;
}

/** The moves in list order. @throws {AdminError} if the list is invalid */
export function buildMoves<MemberReport extends ClusterMember>(
  members: readonly MemberReport[],
  { hosts, allowsPlain }: Destination,
): readonly Move<MemberReport>[] {
  const moves = hosts.map(({ address, name }) => {
    const member = members.find((one) => one.name === name);
    if (member?.clientUrls.length === 0) {
      throw invalidArgument(
        `the client URLs of ${name} are unknown: it has never started, or this machine's member list is outdated`,
      );
    }
    if (member !== undefined) {
      if (!allowsPlain) rejectOpening(member, address);
      const file = movedFile(member, address);
      const isSecure = member.clientUrls[0]!.startsWith("https:");
      const clientUrl = urlAt(address, file.ports.client, isSecure);
      return { member, file, to: [formatPeerUrl(file)], clientUrl };
    }
    const names = members.map((one) => one.name).join(", ");
    throw invalidArgument(`there is no member ${name}: the members are ${names}`);
  });
  const after = members.flatMap((member) => {
    const name = member.name || `member-${member.id.toString(16)}`;
    const peerUrls = moves.find((one) => one.member === member)?.to ?? member.peerUrls;
    return peerUrls.map((peerUrl) => ({ name, peerUrl }));
  });
  const all = after.map(({ peerUrl }) => peerUrl);
  const twice = all.find((peerUrl, at) => all.indexOf(peerUrl) !== at);
  if (twice !== undefined) throw invalidArgument(`two members would be at ${twice}`);
  const movedCluster = after.map(({ name, peerUrl }) => `${name}=${peerUrl}`).join(",");
  return moves.map((move) => ({ ...move, file: { ...move.file, movedCluster } }));
}

interface Order<One> {
  /** Ordered so that each move's new addresses are free once the earlier moves are done. */
  readonly ordered: readonly One[];
  /** Moves that form cycles: the members swap addresses. */
  readonly circular: readonly One[];
}

export function orderMoves<One extends Move<ClusterMember>>(moves: readonly One[]): Order<One> {
  const ordered: One[] = [];
  let waiting = moves;
  for (;;) {
    const isFree = (move: One) =>
      !waiting.some((other) => other !== move && other.member.peerUrls.some((url) => move.to.includes(url)));
    const free = waiting.filter(isFree);
    if (free.length === 0) return { ordered, circular: waiting };
    ordered.push(...free);
    waiting = waiting.filter((move) => !free.includes(move));
  }
}

/** One member of each cycle. Once it releases its address, the others can move. */
export function findCycleBreakers<One extends Move<ClusterMember>>(moves: readonly One[]): readonly One[] {
  const [first, ...others] = orderMoves(moves).circular;
  return first === undefined ? [] : [first, ...findCycleBreakers(others)];
}

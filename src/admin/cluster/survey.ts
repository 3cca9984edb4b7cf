// Finds the survivors of a cluster without a quorum, and their log positions. Members started after the loss serve no
// clients, but respond at their peer addresses. Upstream etcd members do not report their position there, but their
// vote requests contain it.

import { setTimeout as pause } from "node:timers/promises";
import type { Settings } from "../../platform/config/index.ts";
import {
  type ListedMember,
  membersAt,
  ownPeerUrls,
  type PeerState,
  type PeerTls,
  peerTlsOf,
  stateAt,
  upstreamVersionAt,
} from "../peer-queries.ts";
import { shownAs } from "./cluster-access.ts";
import { pollUntil } from "./poll.ts";

/** The end of a member's log. */
export interface LogEnd {
  readonly term: number;
  readonly index: number;
}

export interface Survivor extends ListedMember {
  /** "m1 (10.0.0.1)" */
  readonly shown: string;
  readonly host: string;
  /** "lost": no response. "mute": the member runs, but has not reported its log position. */
  readonly has: LogEnd | "lost" | "mute";
  /** `3.5.35`; undefined for an appliance. */
  readonly upstreamVersion: string | undefined;
}

export interface Survey {
  readonly own: Survivor & { readonly has: LogEnd };
  readonly state: PeerState;
  /** Including this machine's member. */
  readonly members: readonly Survivor[];
  /** Where this machine's member answers. */
  readonly peerUrl: string;
}

/** A member that has just been started answers within this time. */
const startMs = 15_000;
/**
 * A member without a leader asks for votes after one to two election timeouts; another candidate may delay that a few
 * times.
 */
const candidacyMs = 30_000;
const betweenLooksMs = 200;

/** @throws {AdminError} unless a member runs on this machine */
export function surveyFrom(settings: Settings): Promise<Survey> {
  return pollUntil({
    what: `${settings.name}, the member of this machine, to answer`,
    withinMs: startMs,
    look: () => lookFrom(settings),
  });
}

async function lookFrom(settings: Settings): Promise<Survey> {
  const tls = peerTlsOf(settings);
  for (const peerUrl of ownPeerUrls(settings)) {
    const state = await stateAt(tls, peerUrl);
    if (typeof state === "string") continue;
    const listed = await membersAt(tls, peerUrl);
    const members = await Promise.all(
      listed.map(async (member): Promise<Survivor> => {
        const isOwn = member.id.toString(16) === state.member;
        const found = isOwn ? toldBy(state) : await lookAt(member, tls);
        return { ...member, ...shownAs(member), ...found };
      }),
    );
    const own = members.find(({ id }) => id.toString(16) === state.member);
    if (own !== undefined) return { own: { ...own, has: endOf(state) }, state, members, peerUrl };
  }
  throw new Error("if it does not run, start it");
}

function endOf({ lastIndex, lastTerm }: Pick<PeerState, "lastIndex" | "lastTerm">): LogEnd {
  return { term: lastTerm, index: lastIndex };
}

type Found = Pick<Survivor, "has" | "upstreamVersion">;

function toldBy(state: PeerState): Found {
  return { has: endOf(state), upstreamVersion: undefined };
}

async function lookAt({ id, peerUrls }: ListedMember, tls: PeerTls): Promise<Found> {
  let found: Found = { has: "lost", upstreamVersion: undefined };
  for (const peerUrl of peerUrls) {
    const state = await stateAt(tls, peerUrl);
    if (state === "silent") continue;
    if (state === "unknown") {
      found = { has: "mute", upstreamVersion: await upstreamVersionAt(tls, peerUrl) };
    } else if (state.member === id.toString(16)) {
      return toldBy(state);
    }
  }
  return found;
}

interface Patience {
  readonly isAwaited: (member: Survivor) => boolean;
  readonly withinMs: number;
}

/** Waits for vote requests from the "mute" survivors. Those that send none before the timeout stay "mute". */
export async function heardOut(
  { members: surveyed, ...survey }: Survey,
  settings: Settings,
  { isAwaited, withinMs }: Patience,
): Promise<Survey> {
  const tls = peerTlsOf(settings);
  const isMissing = (member: Survivor) => member.has === "mute" && isAwaited(member);
  const startedMs = performance.now();
  let members = surveyed;
  const endMs = startedMs + Math.min(withinMs, candidacyMs);
  while (members.some(isMissing) && performance.now() < endMs) {
    await pause(betweenLooksMs);
    const askedMs = performance.now();
    const state = await stateAt(tls, survey.peerUrl);
    const candidates = typeof state === "string" ? [] : (state.candidates ?? []);
    // Ignore earlier vote requests: the candidate's log may have grown since.
    const fresh = candidates.filter(({ agoMs }) => askedMs - agoMs > startedMs);
    members = members.map((member) => {
      const candidate = fresh.find((one) => one.member === member.id.toString(16));
      const isHeard = candidate !== undefined && isMissing(member);
      return isHeard ? { ...member, has: endOf(candidate) } : member;
    });
  }
  return { ...survey, members };
}

export function isAhead(one: Survivor["has"], other: LogEnd): boolean {
  if (typeof one === "string") return false;
  return one.term === other.term ? one.index > other.index : one.term > other.term;
}

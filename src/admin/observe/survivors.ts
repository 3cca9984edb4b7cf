// Finds the survivors of a cluster without a quorum, and their log positions. Members started after the loss serve no
// clients, but respond at their peer addresses. Upstream etcd members do not report their position there, but their
// vote requests contain it.

import type { ClusterMember } from "../../platform/base/index.ts";
import type { Settings } from "../../platform/config/index.ts";
import {
  getPeerTls,
  type PeerState,
  type PeerTls,
  queryPeer,
  queryPeerState,
  queryUpstreamVersion,
} from "../peer-queries.ts";
import { pollUntil } from "../poll.ts";
import { system } from "../system.ts";
import { WaitNotes } from "../waiting.ts";
import { describeMember } from "./member-report.ts";
import { type PeerView, queryOwnViews, queryPeerView } from "./peer-members.ts";

/** The end of a member's log. */
export interface LogEnd {
  readonly term: number;
  readonly index: number;
}

export interface Survivor extends ClusterMember {
  /** How messages name the member, such as "m1 (10.0.0.1)". */
  readonly shown: string;
  readonly host: string;
  /** The end of the member's log, "lost" if it does not respond, or "unreported" if its position is not known. */
  readonly has: LogEnd | "lost" | "unreported";
  /** The version of upstream etcd, such as `3.5.35`. Undefined for an appliance. */
  readonly upstreamVersion: string | undefined;
}

export interface Survey {
  readonly own: Survivor & { readonly has: LogEnd };
  readonly state: PeerState;
  /** All members, including this machine's member. */
  readonly members: readonly Survivor[];
  /** The URL at which this machine's member responds. */
  readonly peerUrl: string;
}

/** A member that has just been started responds within this time. */
const startMs = 15_000;
/**
 * A member without a leader requests votes after one to two election timeouts; another candidate may delay that a few
 * times.
 */
const candidacyMs = 30_000;
const pollIntervalMs = 200;

export interface SurveyOptions {
  readonly settings: Settings;
  /** The names of the survivors whose log positions are not needed. */
  readonly without: readonly string[];
  readonly waitMs: number;
}

/** @throws {AdminError} unless a member runs on this machine */
export async function surveySurvivors(options: SurveyOptions): Promise<Survey> {
  const { settings } = options;
  const survey = await pollUntil({
    what: `${settings.name}, the member of this machine, to respond`,
    timeoutMs: startMs,
    poll: () => surveyOnce(settings),
  });
  // Members that can have a leader request no votes.
  return listLiveMajority(survey.members) === undefined ? awaitVoteRequests(survey, options) : survey;
}

/** The voters that respond, if they are a majority. */
export function listLiveMajority(members: readonly Survivor[]): Survivor[] | undefined {
  const voters = members.filter(({ isLearner }) => !isLearner);
  const alive = voters.filter(({ has }) => has !== "lost");
  return alive.length * 2 > voters.length ? alive : undefined;
}

async function surveyOnce(settings: Settings): Promise<Survey> {
  const view = (await queryOwnViews(settings)).find(({ state }) => state !== undefined);
  if (view?.state === undefined) throw new Error("start it if it is not running");
  const { peerUrl, state } = view;
  const members = await Promise.all(
    view.members.map(async (member): Promise<Survivor> => {
      const isOwn = member.id.toString(16) === state.member;
      const found = isOwn ? fromPeerState(state) : await probeMember(member, view, getPeerTls(settings));
      return { ...member, ...describeMember(member), ...found };
    }),
  );
  const own = members.find(({ id }) => id.toString(16) === state.member)!;
  return { own: { ...own, has: toLogEnd(state) }, state, members, peerUrl };
}

function toLogEnd({ lastIndex, lastTerm }: Pick<PeerState, "lastIndex" | "lastTerm">): LogEnd {
  return { term: lastTerm, index: lastIndex };
}

type ProbeOutcome = Pick<Survivor, "has" | "upstreamVersion">;

function fromPeerState(state: PeerState): ProbeOutcome {
  return { has: toLogEnd(state), upstreamVersion: undefined };
}

/** Another member, or another cluster, may have taken over the address. */
async function probeMember({ id, peerUrls }: ClusterMember, own: PeerView, tls: PeerTls): Promise<ProbeOutcome> {
  const isOfCluster = ({ clusterId }: Pick<PeerView, "clusterId">) => (clusterId ?? own.clusterId) === own.clusterId;
  let found: ProbeOutcome = { has: "lost", upstreamVersion: undefined };
  for (const peerUrl of peerUrls) {
    const state = await queryPeerState(tls, peerUrl);
    if (state === "silent") continue;
    if (state !== "unknown") {
      if (state.member === id.toString(16) && isOfCluster(state)) return fromPeerState(state);
    } else if (isOfCluster(await queryPeer(tls, peerUrl, "/members"))) {
      found = { has: "unreported", upstreamVersion: await queryUpstreamVersion(tls, peerUrl) };
    }
  }
  return found;
}

/** Waits for vote requests from the "unreported" survivors. Those that send none in time stay "unreported". */
async function awaitVoteRequests({ members: surveyed, ...survey }: Survey, options: SurveyOptions): Promise<Survey> {
  const { settings, waitMs, without } = options;
  const tls = getPeerTls(settings);
  const isMissing = (member: Survivor) => member.has === "unreported" && !without.includes(member.name);
  const startedMs = system().monotonicMs();
  let members = surveyed;
  const endMs = startedMs + Math.min(waitMs, candidacyMs);
  const notes = new WaitNotes("the log positions of upstream members");
  while (members.some(isMissing) && system().monotonicMs() < endMs) {
    const names = members.filter(isMissing).map(({ shown }) => shown);
    notes.reason = `no vote request from ${names.join(", ")} yet`;
    await system().sleep(pollIntervalMs);
    const askedMs = system().monotonicMs();
    const view = await queryPeerView(tls, survey.peerUrl).catch(() => undefined);
    // The restart of an interrupted recovery may only now have removed the others, whose requests are then rejected.
    if (view !== undefined && view.members.length !== members.length) {
      notes.end();
      return surveySurvivors(options);
    }
    const candidates = view?.state?.candidates ?? [];
    // Ignore earlier vote requests: the candidate's log may have grown since.
    const fresh = candidates.filter(({ agoMs }) => askedMs - agoMs > startedMs);
    members = members.map((member) => {
      const candidate = fresh.find((one) => one.member === member.id.toString(16));
      const isSeen = candidate !== undefined && isMissing(member);
      return isSeen ? { ...member, has: toLogEnd(candidate) } : member;
    });
  }
  notes.end();
  return { ...survey, members };
}

export function isAhead(one: Survivor["has"], other: LogEnd): boolean {
  if (typeof one === "string") return false;
  return one.term === other.term ? one.index > other.index : one.term > other.term;
}

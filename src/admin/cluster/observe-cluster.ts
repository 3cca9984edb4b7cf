// What a command needs to know before it plans. Observing changes nothing, and never fails: a fact that cannot be had
// carries the reason, and only a plan that depends on it fails.

import { readFile } from "node:fs/promises";
import type { ProxyContact } from "../../platform/base/index.ts";
import type { etcdserverpb } from "../../wire/protobuf/index.ts";
import { CaFile } from "../certs/ca-file.ts";
import { listMachines, type Machine, queryUsage } from "../certs/machines.ts";
import { type CertPaths, locateCa } from "../certs/paths.ts";
import { type Fact, known, observe } from "../observe/fact.ts";
import type { MemberReport } from "../observe/member-report.ts";
import { type Survey, type SurveyOptions, surveySurvivors } from "../observe/survivors.ts";
import type { PeerTls } from "../peer-queries.ts";
import { pollUntil } from "../poll.ts";
import { type ClusterAccess, initialCheckMs, type ProcessInfo } from "./cluster-access.ts";
import { listProxies, type ProxyList } from "./list-proxies.ts";
import { findLocalMember, type LocalMember } from "./local-member.ts";
import { listContacts, type MovingMember, queryListeners } from "./observe-tls.ts";

/** The evidence that a command requires for the member list. */
type Evidence =
  /** The list of the first endpoint that responds. Without a quorum, it may be outdated. */
  | "any"
  /** A linearizable list. */
  | "quorum"
  /** That list, once all members are healthy and caught up. */
  | { readonly healthyWithinMs: number; except?(member: MemberReport): boolean };

interface Facts {
  /** The members, each with its status or the reason why it has none. */
  readonly members: readonly MemberReport[];
  /** The member of this machine, if it has one in this cluster. */
  readonly own: LocalMember | undefined;
  /** The members that respond to this machine or are connected to the leader. */
  readonly alive: readonly MemberReport[];
  readonly alarms: readonly etcdserverpb.AlarmMember[];
  /** This machine's CA, if it has one, with the machines that have its certificates. */
  readonly ca: { readonly isShared: boolean; readonly machines: readonly Machine[] } | undefined;
  readonly proxies: ProxyList;
  /** By member ID. */
  readonly processes: ReadonlyMap<bigint, ProcessInfo>;
  /** Such as `3.7.0`. */
  readonly clusterVersion: string;
  /** What the members listen with. */
  readonly listeners: readonly MovingMember[];
  /** The newest contact of each proxy, by its name. Unlike `proxies`, it needs a report from every member. */
  readonly contacts: ReadonlyMap<string, ProxyContact>;
  /** The members and their logs according to the peer ports, which respond without a quorum. */
  readonly survey: Survey;
  /** The text of the file from which an interrupted run resumes, if there is one. */
  readonly progress: string | undefined;
}

export type Observation = { readonly [Name in keyof Facts]: Fact<Facts[Name]> };

/** Only these facts are observed. */
interface Needs {
  readonly members?: Evidence;
  readonly facts?: readonly ("own" | "alive" | "alarms" | "ca" | "proxies" | "processes" | "clusterVersion")[];
  readonly survey?: SurveyOptions;
  /** For `listeners` and `contacts`. */
  readonly peerTls?: PeerTls;
  /** Is called once the members, and so the cluster ID, are known. */
  findProgressPath?(): string;
}

interface Place extends CertPaths {
  readonly now: () => Date;
}

export async function observeCluster(access: ClusterAccess, place: Place, needs: Needs): Promise<Observation> {
  const { settingsFile } = place;
  const needed = new Set(needs.facts);
  const [endpoints, peers] = [access.endpoints.join(", "), "the peer ports"];
  const members = await ask(needs.members, endpoints, (evidence) => listMembers(access, evidence));
  const own = await ask(needed.has("own"), settingsFile, () => findLocalMember(settingsFile, known(members)));
  const progressPath = needs.findProgressPath?.();
  return {
    members,
    own,
    alive: await ask(needed.has("alive"), "the leader's metrics", () => access.selectAlive(known(members))),
    alarms: await ask(needed.has("alarms"), endpoints, () => known(members) && access.listAlarms()),
    ca: await ask(needed.has("ca"), "this machine's CA", () => readCa(place, known(own))),
    proxies: await ask(needed.has("proxies"), peers, () => listProxies(known(members), place)),
    processes: await ask(needed.has("processes"), "/metrics", () => queryProcesses(access, known(members))),
    clusterVersion: await ask(needed.has("clusterVersion"), "/version", () =>
      access.clusterVersion(known(members)[0]!.endpoint!),
    ),
    listeners: await ask(needs.peerTls, peers, (tls) => queryListeners(known(members), tls)),
    contacts: await ask(needs.peerTls, peers, (tls) => listContacts(known(members), tls)),
    survey: await ask(needs.survey, peers, surveySurvivors),
    progress: await ask(progressPath, progressPath ?? "", readProgress),
  };
}

/** A fact that depends on an unknown one is unknown for the same reason. */
async function ask<Need, T>(
  need: Need | false | undefined,
  source: string,
  query: (need: Need) => Promise<T>,
): Promise<Fact<T>> {
  if (need) return observe(source, () => query(need));
  return { isKnown: false, reason: new Error("the plan uses a fact that its command has not observed") };
}

function listMembers(access: ClusterAccess, evidence: Evidence): Promise<readonly MemberReport[]> {
  if (typeof evidence === "string") return access.members(evidence === "quorum");
  return access.waitUntilHealthy(evidence.healthyWithinMs, evidence.except);
}

/** Another command may be restarting a member. */
async function queryProcesses(access: ClusterAccess, members: readonly MemberReport[]): Promise<Facts["processes"]> {
  const query = async (member: MemberReport) => [member.id, await access.getProcessInfo(member)] as const;
  const poll = async () => new Map(await Promise.all(members.map(query)));
  return pollUntil({ what: "the start times of the members", timeoutMs: initialCheckMs, poll });
}

async function readCa(paths: CertPaths, own: LocalMember | undefined): Promise<Facts["ca"]> {
  const place = await locateCa(paths);
  const state = await new CaFile(place).read();
  return state && { isShared: place.isShared, machines: listMachines(state, await queryUsage(state, own?.settings)) };
}

/** A user who may not read the file has not begun the operation. */
function readProgress(path: string): Promise<string | undefined> {
  return readFile(path, "utf8").catch(() => undefined);
}

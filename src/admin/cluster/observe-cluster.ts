// What a command needs to know before it plans. Observing changes nothing, and never fails: a fact that cannot be had
// carries the reason, and only a plan that depends on it fails.

import { readFile } from "node:fs/promises";
import type { etcdserverpb } from "../../wire/protobuf/index.ts";
import { CaFile } from "../certs/ca-file.ts";
import { listMachines, type Machine, queryUsage } from "../certs/machines.ts";
import { type CertPaths, locateCa } from "../certs/paths.ts";
import { type Fact, known, observe } from "../observe/fact.ts";
import type { MemberReport } from "../observe/member-report.ts";
import { type Survey, type SurveyOptions, surveySurvivors } from "../observe/survivors.ts";
import type { ClusterAccess, ProcessInfo } from "./cluster-access.ts";
import { type ListedProxy, listProxies } from "./list-proxies.ts";
import { findLocalMember, type LocalMember } from "./local-member.ts";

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
  readonly proxies: readonly ListedProxy[];
  /** By member ID. */
  readonly processes: ReadonlyMap<bigint, Fact<ProcessInfo>>;
  /** Such as `3.7.0`. */
  readonly clusterVersion: string;
  /** The members and their logs according to the peer ports, which respond without a quorum. */
  readonly survey: Survey;
  /** The text of the file from which an interrupted run resumes, if there is one. */
  readonly progress: string | undefined;
}

export type Observation = { readonly [Name in keyof Facts]: Fact<Facts[Name]> };

interface Needs {
  readonly members?: Evidence;
  readonly survey?: SurveyOptions;
  /** The other facts to observe. */
  readonly facts?: readonly Exclude<keyof Facts, "members" | "survey" | "progress">[];
  /** Is called once the members, and so the cluster ID, are known. */
  findProgressPath?(): string;
}

interface Place extends CertPaths {
  readonly now: () => Date;
}

export async function observeCluster(access: ClusterAccess, place: Place, needs: Needs): Promise<Observation> {
  const { members: evidence, facts = [], findProgressPath, survey } = needs;
  const { settingsFile } = place;
  const ask = <T>(name: (typeof facts)[number], source: string, query: () => Promise<T>): Promise<Fact<T>> =>
    facts.includes(name) ? observe(source, query) : skip(name);
  const members = await (evidence
    ? observe(access.endpoints.join(), () => listMembers(access, evidence))
    : skip("members"));
  const path = findProgressPath?.();
  const own = await ask("own", settingsFile, async () => findLocalMember(settingsFile, known(members)));
  return {
    members,
    own,
    alive: await ask("alive", "the leader's metrics", async () => access.selectAlive(known(members))),
    alarms: await ask("alarms", "the cluster", async () => known(members) && access.listAlarms()),
    ca: await ask("ca", "this machine's CA", async () => readCa(place, known(own))),
    proxies: await ask("proxies", "the peer ports", async () => (await listProxies(known(members), place)).proxies),
    processes: await ask("processes", "the members' metrics", async () => queryProcesses(access, known(members))),
    clusterVersion: await ask("clusterVersion", "the first member", async () =>
      access.clusterVersion(known(members)[0]!.endpoint!),
    ),
    survey: await (survey ? observe("the peer ports", () => surveySurvivors(survey)) : skip("survey")),
    progress: await (path === undefined ? skip("progress") : observe(path, () => readProgress(path))),
  };
}

async function skip(name: keyof Facts): Promise<Fact<never>> {
  return { isKnown: false, reason: new Error(`the command has not asked for the fact "${name}"`) };
}

function listMembers(access: ClusterAccess, evidence: Evidence): Promise<readonly MemberReport[]> {
  if (typeof evidence === "string") return access.members(evidence === "quorum");
  return access.waitUntilHealthy(evidence.healthyWithinMs, evidence.except);
}

async function queryProcesses(access: ClusterAccess, members: readonly MemberReport[]): Promise<Facts["processes"]> {
  const query = async (member: MemberReport) =>
    [member.id, await observe(member.shown, () => access.getProcessInfo(member))] as const;
  return new Map(await Promise.all(members.map(query)));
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

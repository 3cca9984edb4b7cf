// etcdctl cluster enable-tls: moves a running cluster to TLS, on its present ports.
//
//   1. One member at a time adds TLS to its listeners.
//   2. Each member connects to the others with TLS. Only then do their peer URLs change.
//   3. The proxies get certificates.
//   4. With --finish, one member at a time drops plain HTTP, and advertises TLS to clients.
//
// At every point, each member listens at the peer URLs that the cluster has for it, so any member can restart. The plan
// follows from what the members report, so a repeated command continues an interrupted one.

import { canonicalHost, stripPort, urlHost } from "../../platform/address/index.ts";
import { formatGoDuration, type PlainClient } from "../../platform/base/index.ts";
import { AdminError } from "../error.ts";
import type { Host } from "../init/plan.ts";
import { checkMemberName } from "../init/validate.ts";
import { type Fact, known } from "../observe/fact.ts";
import type { MemberReport } from "../observe/member-report.ts";
import { formatNames } from "../observe/member-report.ts";
import type { Delivery, Target } from "./actions/remote-tls.ts";
import type { Observation } from "./observe-cluster.ts";
import { isSecure, type MovingMember, type TlsRoute } from "./observe-tls.ts";
import { nothingToDo, type Plan, type PlannedStep } from "./plan.ts";

/** A proxy that no member has heard from for this long is not awaited. */
const proxyGoneMs = 60_000;

export interface TlsMoveOptions extends Delivery {
  readonly finishes: boolean;
}

interface TlsObservation extends Observation {
  readonly route: TlsRoute;
  /** Whether this machine has a CA. */
  readonly hasCa: Fact<boolean>;
}

/** @param seen - Undefined if the move is complete. @throws {AdminError} */
export function planTlsMove(seen: TlsObservation | undefined, options: TlsMoveOptions): Plan {
  const { finishes, outDirectory, waits } = options;
  if (seen === undefined) {
    const details = { isComplete: true, awaited: [], plainClients: [] };
    return { ...nothingToDo("the cluster requires TLS"), details, removesJoinFilesIn: outDirectory };
  }
  const members = listOwnFirst(seen);
  const isPrepared = members.every(({ listeners, peerUrls }) => listeners !== "plain" && isSecure(peerUrls));
  if (finishes && !isPrepared) throw new AdminError("run this command without --finish first");
  const all = finishes ? planFinish(seen, options) : planPreparation(seen, options);
  const last = waits ? undefined : all.find((step) => step.kind === "change-remote-tls");
  const steps = last === undefined ? all : all.slice(0, all.indexOf(last) + 1);
  const plainClients = isPrepared ? mergeClients(members) : [];
  const next = "give the other clients certificates, and run this command with --finish";
  return {
    title: steps.length === 0 ? "the members and proxies use TLS" : `${finishes ? "Require" : "Add"} TLS`,
    notes: [
      ...(members.filter(({ isLearner }) => !isLearner).length > 2
        ? []
        : ["writes are blocked while a member restarts"]),
      ...plainClients.map((client) => describeClient(client, listTargets(seen))),
      finishes ? "clients without TLS lose access; etcdctl and backups on members switch by themselves" : next,
    ],
    steps,
    details: {
      isComplete: finishes && last === undefined,
      awaited: last?.targets.map(({ name }) => name) ?? [],
      plainClients,
    },
    ...(last === undefined && { removesJoinFilesIn: outDirectory }),
  };
}

/** This machine's member comes first, because its certificate is needed to verify the others. */
function listOwnFirst({ listeners, members, route }: TlsObservation): MovingMember[] {
  const isOwn = ({ id }: MemberReport): boolean => id.toString(16) === route.memberId;
  if (members.isKnown && !members.value.some(isOwn)) {
    throw new AdminError(`${route.host.name} is no member of the cluster at ${members.source}`);
  }
  return known(listeners).toSorted((a, b) => Number(isOwn(b)) - Number(isOwn(a)));
}

function planPreparation(seen: TlsObservation, delivery: Delivery): PlannedStep[] {
  const [members, hasCa, targets, { route }] = [listOwnFirst(seen), known(seen.hasCa), listTargets(seen), seen];
  const plain = members.filter(({ listeners }) => listeners === "plain");
  if (!hasCa && plain.length < members.length) {
    throw new AdminError(
      "some members serve TLS, and their CA is not here: continue on the machine where the move began",
    );
  }
  // The names come from the network, and become names of files.
  for (const [name, same] of Map.groupBy(targets, (target) => checkMemberName("a name", target.name))) {
    if (same.length > 1) throw new AdminError(`several machines are named ${name}: give each its own ETCD_NAME`);
  }
  const steps: PlannedStep[] =
    plain[0] === members[0] ? [{ kind: "issue-own-certificate", hasCa, own: targets[0]! }] : [];
  steps.push(...plain.map((member) => planMember(seen, member, { change: "add", delivery })));
  if (!members.every(({ peerUrls }) => isSecure(peerUrls))) {
    steps.push({ kind: "verify-tls", members, route }, { kind: "secure-peer-urls", members, route });
  }
  const proxies = targets.filter(({ kind }) => kind === "proxy");
  if (proxies.length > 0) {
    const text = `move the proxies to TLS: ${proxies.map(({ name, address }) => `${name} (${address})`).join(", ")}`;
    steps.push({ kind: "change-remote-tls", change: "proxy", text, targets: proxies, members, route, delivery });
  }
  return steps;
}

function planFinish(seen: TlsObservation, delivery: Delivery): PlannedStep[] {
  const members = listOwnFirst(seen);
  const left = members.filter(({ listeners }) => listeners !== "tls");
  return [
    { kind: "verify-tls", members, route: seen.route },
    ...left.map((member) => planMember(seen, member, { change: "require", delivery })),
  ];
}

function planMember(
  seen: TlsObservation,
  member: MovingMember,
  { change, delivery }: { readonly change: "add" | "require"; readonly delivery: Delivery },
): PlannedStep {
  const [members, { route }] = [listOwnFirst(seen), seen];
  if (member === members[0]) return { kind: "change-own-tls", change, member, members, route };
  const text = `${change === "add" ? "add TLS to the ports of" : "require TLS at"} ${member.shown}`;
  return { kind: "change-remote-tls", change, text, targets: [toTarget(member)], member, route, delivery };
}

/** The machines that get certificates: the members, and the proxies that have none yet. */
export function listTargets(seen: TlsObservation): Target[] {
  const members = listOwnFirst(seen).map(toTarget);
  const proxies = [...known(seen.contacts).values()]
    .filter(({ certificateEndMs, agoMs }) => certificateEndMs === undefined && agoMs < proxyGoneMs)
    .map(({ name, remoteAddress }): Target => {
      return { name, address: canonicalHost(stripPort(remoteAddress)), kind: "proxy", hosts: [], keepsHosts: false };
    });
  return [...members, ...proxies];
}

function toTarget({ name, clientUrls, peerUrls }: MemberReport): Target {
  const hosts = [...new Set([...clientUrls, ...peerUrls].filter((url) => url.startsWith("http")).map(urlHost))];
  return { name, address: urlHost(peerUrls[0]!), kind: "member", hosts, keepsHosts: true };
}

/** A loopback address stands for the member's own machine. */
function mergeClients(members: readonly MovingMember[]): PlainClient[] {
  const all = members.flatMap((member) =>
    member.plainClients.map((client) => {
      const address = canonicalHost(client.address);
      return { ...client, address: address === "127.0.0.1" || address === "::1" ? toTarget(member).address : address };
    }),
  );
  return [...Map.groupBy(all, ({ address }) => address)].map(([address, same]) => ({
    address,
    connections: same.reduce((sum, { connections }) => sum + connections, 0),
    agoMs: Math.min(...same.map(({ agoMs }) => agoMs)),
  }));
}

function describeClient({ address, connections, agoMs }: PlainClient, hosts: readonly Host[]): string {
  const names = formatNames(hosts.filter((host) => host.address === address));
  const who = names === "" ? address : `${address} (${names})`;
  if (connections > 0) return `${who} has ${connections} connection${connections === 1 ? "" : "s"} without TLS`;
  return `${who} was last connected without TLS ${formatGoDuration(Math.round(agoMs / 1_000) * 1_000)} ago`;
}

// Gets the members from the running cluster, and adds this one if requested.

import { clientOptions, endpointsOf } from "../../bin/etcdctl/connection.ts";
import type { Output } from "../../bin/etcdctl/print.ts";
import { CliError, type CliInvocation, exitCodes } from "../../platform/cli/index.ts";
import { etcdserverpb, services } from "../../wire/protobuf/index.ts";
import { withCaller } from "../connection.ts";
import { type JoinPlan, url } from "./plan.ts";

const { MemberAdd, MemberList } = services["etcdserverpb.Cluster"];

interface Joined {
  /** `name=URL,name=URL`, including this member. */
  readonly initialCluster: string;
  /** As lower-case hex; undefined: not added to the cluster yet. */
  readonly memberId: string | undefined;
}

/** @throws {CliError} if the cluster does not answer or refuses */
export async function joinCluster(invocation: CliInvocation, plan: JoinPlan, output: Output): Promise<Joined> {
  const peerUrl = url(plan, { host: plan.address, port: plan.ports.peer });
  const endpoints = await endpointsOf(invocation);
  const options = { timeoutMs: invocation.flags.durationMs("command-timeout") };
  const setting = { output, options, clientOptions: await clientOptions(invocation, endpoints) };
  return withCaller(setting, endpoints, async (caller) => {
    const request = etcdserverpb.MemberListRequest.create({ linearizable: true });
    const { members } = await caller.unary(MemberList, request, options);
    rejectUnreachable(plan, members);
    const isListed = members.some(({ peerUrls }) => peerUrls.includes(peerUrl));
    if (isListed || !plan.add) return joinedAs(plan, { members, peerUrl });
    const add = { peerUrls: [peerUrl], isLearner: plan.learner };
    const addRequest = etcdserverpb.MemberAddRequest.create(add);
    const response = await caller.unary(MemberAdd, addRequest, options);
    return joinedAs(plan, { members: response.members, peerUrl });
  });
}

/** @throws {CliError} if a member can be reached only on its own machine, and this is another one */
export function rejectUnreachable(
  { address }: Pick<JoinPlan, "address">,
  members: readonly etcdserverpb.Member[],
): void {
  if (isLoopback(address)) return;
  const hidden = members.find(
    ({ peerUrls }) => peerUrls.length > 0 && peerUrls.every((peer) => isLoopback(new URL(peer).hostname)),
  );
  if (hidden === undefined) return;
  const { name, id, peerUrls } = hidden;
  throw new CliError(
    exitCodes.error,
    `member ${name || id.toString(16)} can be reached only on its own machine, as its peer URL is ${peerUrls.join(", ")}. Give it one that others reach: there, set ETCD_LISTEN_PEER_URLS, restart it, and run etcdctl member update ${id.toString(16)} --peer-urls http://<its address>:2380`,
  );
}

function isLoopback(host: string): boolean {
  return host === "localhost" || host === "[::1]" || host === "::1" || host.startsWith("127.");
}

interface Listed {
  readonly members: readonly Pick<etcdserverpb.Member, "id" | "name" | "peerUrls">[];
  readonly peerUrl: string;
}

/** Members that have never started have no name yet; any name will do. Pure function. */
export function joinedAs({ name }: JoinPlan, { members, peerUrl }: Listed): Joined {
  const own = members.find(({ peerUrls }) => peerUrls.includes(peerUrl));
  const others = members
    .filter((member) => member !== own)
    .flatMap((member) => member.peerUrls.map((peer) => `${member.name || `member-${member.id.toString(16)}`}=${peer}`));
  const ownUrls = own?.peerUrls ?? [peerUrl];
  return {
    initialCluster: [...others, ...ownUrls.map((peer) => `${name}=${peer}`)].join(","),
    memberId: own?.id.toString(16),
  };
}

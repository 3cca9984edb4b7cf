// Gets the members from the running cluster, and adds this one if requested.

import { includesUrl, isLoopback, urlHost } from "../../platform/address/index.ts";
import { etcdserverpb, services } from "../../wire/protobuf/index.ts";
import { type ConnectOptions, withCaller } from "../connection.ts";
import { AdminError } from "../error.ts";
import { fetchMembers } from "../observe/members.ts";
import { type JoinPlan, url } from "./plan.ts";

const { MemberAdd } = services["etcdserverpb.Cluster"];

export interface Joined {
  /** `name=URL,name=URL`, including this member. */
  readonly initialCluster: string;
  /** The member ID in lower-case hex, or undefined if the member has not been added to the cluster yet. */
  readonly memberId: string | undefined;
}

/** @throws {AdminError} if the cluster does not respond, or rejects the request */
export async function joinCluster(connect: ConnectOptions, plan: JoinPlan): Promise<Joined> {
  const peerUrl = url(plan, { host: plan.address, port: plan.ports.peer });
  const { options } = connect;
  return withCaller(connect, connect.clientOptions.endpoints, async (caller) => {
    const { members } = await fetchMembers(caller, { ...options, linearizable: true });
    rejectUnreachable(plan, members);
    const isListed = members.some(({ peerUrls }) => includesUrl(peerUrls, peerUrl));
    if (isListed || !plan.add) return buildInitialCluster(plan, { members, peerUrl });
    const add = { peerUrls: [peerUrl], isLearner: plan.learner };
    const addRequest = etcdserverpb.MemberAddRequest.create(add);
    const response = await caller.unary(MemberAdd, addRequest, options);
    return buildInitialCluster(plan, { members: response.members, peerUrl });
  });
}

/** @throws {AdminError} if a member has only loopback peer URLs, and the joining member has an external address */
export function rejectUnreachable(
  { address }: Pick<JoinPlan, "address">,
  members: readonly etcdserverpb.Member[],
): void {
  if (isLoopback(address)) return;
  const hidden = members.find(
    ({ peerUrls }) => peerUrls.length > 0 && peerUrls.every((peer) => isLoopback(urlHost(peer))),
  );
  if (hidden === undefined) return;
  const { name, id, peerUrls } = hidden;
  throw new AdminError(
    `member ${name || id.toString(16)} can be reached only on its own machine, as its peer URL is ${peerUrls.join(", ")}. Give it a reachable one: on that machine, set ETCD_LISTEN_PEER_URLS, restart it, and run etcdctl member update ${id.toString(16)} --peer-urls http://<its address>:2380`,
  );
}

interface Listed {
  readonly members: readonly Pick<etcdserverpb.Member, "id" | "name" | "peerUrls">[];
  readonly peerUrl: string;
}

/** Builds `--initial-cluster`. Members that have never started have no name yet, so they get a placeholder. */
export function buildInitialCluster({ name }: JoinPlan, { members, peerUrl }: Listed): Joined {
  const own = members.find(({ peerUrls }) => includesUrl(peerUrls, peerUrl));
  const others = members
    .filter((member) => member !== own)
    .flatMap((member) => member.peerUrls.map((peer) => `${member.name || `member-${member.id.toString(16)}`}=${peer}`));
  const ownUrls = own?.peerUrls ?? [peerUrl];
  return {
    initialCluster: [...others, ...ownUrls.map((peer) => `${name}=${peer}`)].join(","),
    memberId: own?.id.toString(16),
  };
}

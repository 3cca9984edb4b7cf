// /v2/members: the members of the cluster, and changes of them.
import { EtcdError, formatHexId, goJsonString, goJsonStrings } from "../../../../platform/base/index.ts";
import { type HttpRequest, type HttpResponse, textResponse } from "../../../../wire/http/index.ts";
import type { ClusterMember, Member } from "../../../core/index.ts";
import { formatRejection, readPeerUrls } from "./peer-urls.ts";
import { type Headers, jsonLine, messageResponse, rejectMethod } from "./responses.ts";
import type { V2Users } from "./users.ts";

export const membersPath = "/v2/members";

interface MembersDeps {
  readonly member: Pick<Member, "clusterId" | "members" | "raft"> & {
    readonly users: Pick<Member["users"], "isAuthEnabled">;
  };
  readonly users: Pick<V2Users, "mayAdminister">;
}

/** @param path - the request's path, percent-decoded and normalized */
export async function serveMembers(deps: MembersDeps, request: HttpRequest, path: string): Promise<HttpResponse> {
  const { member, users } = deps;
  const rejection = rejectMethod(request.method, "GET", "POST", "DELETE", "PUT");
  if (rejection !== undefined) return rejection;
  if (request.method !== "GET" && !(await users.mayAdminister(request))) {
    return messageResponse(401, "Insufficient credentials");
  }
  const headers = { "X-Etcd-Cluster-Id": formatHexId(member.clusterId) };
  const name = path.slice(membersPath.length).replace(/^\//, "");
  if (request.method === "GET") return show(member, name, headers);
  if (request.method === "POST") return add(member, request, headers);
  if (name === "") {
    const response = textResponse(405, "Method Not Allowed\n");
    return { ...response, headers: { ...response.headers, ...headers } };
  }
  const missing = messageResponse(404, `No such member: ${name}`, headers);
  const id = parseMemberId(name);
  if (id === undefined) return missing;
  return request.method === "PUT" ? update(member, id, { request, headers }) : remove(member, id, headers);
}

async function show({ members, raft }: MembersDeps["member"], name: string, headers: Headers): Promise<HttpResponse> {
  const all = await members.list({ linearizable: false });
  if (name === "") return jsonLine(200, `{"members":[${all.map(memberJson)}]}`, headers);
  if (name !== "leader") return messageResponse(404, "Not found", headers);
  const leader = all.find(({ id }) => id === raft.leader);
  if (leader === undefined) return messageResponse(503, "During election", headers);
  return jsonLine(200, memberJson(leader), headers);
}

async function add(member: MembersDeps["member"], request: HttpRequest, headers: Headers): Promise<HttpResponse> {
  const peerUrls = await readPeerUrls(request);
  if (!Array.isArray(peerUrls)) return messageResponse(...formatRejection(peerUrls), headers);
  return runMembershipChange(member, { headers }, async () => {
    const { member: added } = await member.members.add({ peerUrls, isLearner: false });
    return jsonLine(201, memberJson(added), headers);
  });
}

async function update(
  member: MembersDeps["member"],
  id: bigint,
  { request, headers }: { readonly request: HttpRequest; readonly headers: Headers },
): Promise<HttpResponse> {
  const peerUrls = await readPeerUrls(request);
  if (!Array.isArray(peerUrls)) return messageResponse(...formatRejection(peerUrls), headers);
  return runMembershipChange(member, { headers, id }, async () => {
    await member.members.update(id, peerUrls);
    return { status: 204, headers, body: "" };
  });
}

function remove(member: MembersDeps["member"], id: bigint, headers: Headers): Promise<HttpResponse> {
  return runMembershipChange(member, { headers, id }, async () => {
    await member.members.remove(id);
    return { status: 204, headers, body: "" };
  });
}

/** Runs a membership change. Rejected while v3 authentication is enabled, as v2 clients cannot log in as v3 users. */
async function runMembershipChange(
  { members, users }: MembersDeps["member"],
  { headers, id }: { readonly headers: Headers; readonly id?: bigint },
  work: () => Promise<HttpResponse>,
): Promise<HttpResponse> {
  const failure = messageResponse(500, "Internal Server Error", headers);
  if (users.isAuthEnabled) return failure;
  try {
    return await work();
  } catch (error) {
    if (!(error instanceof EtcdError)) throw error;
    switch (error.kind) {
      case "MemberExist":
        return messageResponse(409, "membership: ID exists", headers);
      case "PeerURLExist":
        return messageResponse(409, "membership: peerURL exists", headers);
      case "MemberNotFound": {
        const name = formatHexId(id ?? 0n);
        return members.wasRemoved(id ?? 0n)
          ? messageResponse(410, `Member permanently removed: ${name}`, headers)
          : messageResponse(404, `No such member: ${name}`, headers);
      }
      default:
        return failure;
    }
  }
}

function parseMemberId(name: string): bigint | undefined {
  return /^[0-9a-fA-F]+$/.test(name) && name.replace(/^0+/, "").length <= 16 ? BigInt(`0x${name}`) : undefined;
}

function memberJson({ id, name, peerUrls, clientUrls }: ClusterMember): string {
  const urls = `"peerURLs":${goJsonStrings(peerUrls)},"clientURLs":${goJsonStrings(clientUrls)}`;
  return `{"id":"${formatHexId(id)}","name":${goJsonString(name)},${urls}}`;
}

// /v2/stats serves statistics about the v2 store and this member's raft traffic.
import { type Clock, formatGoDuration, formatHexId } from "../../../../platform/base/index.ts";
import { type HttpRequest, type HttpResponse, notFound } from "../../../../wire/http/index.ts";
import type { Member } from "../../../core/index.ts";
import { messageResponse, rejectMethod } from "./responses.ts";

export const statsPath = "/v2/stats";

interface StatsDeps {
  readonly member: Pick<Member, "appendStats" | "id" | "raft" | "v2"> & {
    readonly members: Pick<Member["members"], "list">;
  };
  readonly name: string;
  readonly clock: Clock;
}

export async function serveStats(deps: StatsDeps, { method }: HttpRequest, path: string): Promise<HttpResponse> {
  const name = path.slice(statsPath.length + 1);
  if (!Object.hasOwn(shown, name)) return notFound;
  return rejectMethod(method, "GET") ?? shown[name]!(deps);
}

const shown: Readonly<Record<string, (deps: StatsDeps) => HttpResponse | Promise<HttpResponse>>> = {
  store: ({ member }) => json(JSON.stringify(member.v2.counts)),
  self: (deps) => json(ownJson(deps)),
  async leader({ member }) {
    if (!member.raft.isLeader) return messageResponse(403, "not current leader");
    const members = await member.members.list({ linearizable: false });
    const others = members.filter(({ id }) => id !== member.id);
    const followers = others.map(({ id }) => `"${formatHexId(id)}":${followerJson(member, id)}`);
    return json(`{"leader":"${formatHexId(member.id)}","followers":{${followers}}}`);
  },
};

function json(body: string): HttpResponse {
  return { status: 200, headers: { "Content-Type": "application/json" }, body };
}

/** Formats the response of /v2/stats/self. Rates that are zero are omitted. */
function ownJson({ member, name, clock }: StatsDeps): string {
  const { appendStats, id, raft } = member;
  const { leader, startedMs, sent, received } = appendStats;
  const rates = appendStats.rates();
  const uptimeMs = Math.max(0, clock.wallMs() - leader.sinceMs);
  return JSON.stringify({
    name,
    id: formatHexId(id),
    state: raft.isLeader ? "StateLeader" : "StateFollower",
    startTime: new Date(startedMs).toISOString(),
    leaderInfo: {
      leader: leader.id === 0n ? "" : formatHexId(leader.id),
      uptime: formatGoDuration(uptimeMs),
      startTime: new Date(leader.sinceMs).toISOString(),
    },
    recvAppendRequestCnt: received.count,
    recvPkgRate: rates.received.requestsPerSecond || undefined,
    recvBandwidthRate: rates.received.bytesPerSecond || undefined,
    sendAppendRequestCnt: sent.count,
    sendPkgRate: rates.sent.requestsPerSecond || undefined,
    sendBandwidthRate: rates.sent.bytesPerSecond || undefined,
  });
}

/** The minimum latency that upstream reports until a follower has responded. */
const noMinimum = "9223372036854775808";

function followerJson({ appendStats }: StatsDeps["member"], id: bigint): string {
  const stats = appendStats.follower(id);
  const latency = [
    `"current":${stats.currentMs}`,
    `"average":${stats.averageMs}`,
    `"standardDeviation":${stats.standardDeviationMs}`,
    `"minimum":${stats.minimumMs ?? noMinimum}`,
    `"maximum":${stats.maximumMs}`,
  ];
  const counts = `{"fail":${stats.failures},"success":${stats.successes}}`;
  return `{"latency":{${latency}},"counts":${counts}}`;
}

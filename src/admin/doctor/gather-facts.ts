// Decides which servers doctor queries, and whose responses are trusted to describe the cluster.
import { isDataProblem } from "../../platform/base/index.ts";
import { etcdserverpb, services } from "../../wire/protobuf/index.ts";
import { type ConnectOptions, withEndpoint } from "../connection.ts";
import { parseAlarm } from "../observe/alarms.ts";
import { fetchHashes } from "../observe/hashes.ts";
import { type ClusterFacts, type HashFacts, hasCondition, isMember, type ServerFacts } from "./facts.ts";
import { type QueryDeps, queryServer, settle } from "./query-server.ts";

const { Alarm } = services["etcdserverpb.Maintenance"];

export interface GatherOptions extends QueryDeps {
  /** The servers to examine. */
  readonly endpoints: readonly string[];
  /** Whether to compare the members' hashes. They are always compared during a CORRUPT alarm. */
  readonly comparesHashes?: boolean;
  /** Limits the URLs that are queried besides `endpoints`. */
  readonly mayQuery?: (url: string) => boolean;
}

/**
 * Queries the endpoints. If none has a current view of the cluster, or if data may be corrupt, it also queries all
 * other members. The remedies for those faults can lose data, so they must not be based on a partial view.
 * @throws {AdminError}
 */
export async function gatherFacts(options: GatherOptions): Promise<ClusterFacts> {
  // Failed attempts are findings here, and need no log lines.
  const clientOptions = { ...options.connect.clientOptions, onFailedAttempt: () => {} };
  const connect = { ...options.connect, clientOptions };
  const query = (endpoints: readonly string[]) =>
    Promise.all(endpoints.map((endpoint) => queryServer(endpoint, { ...options, connect })));
  const servers = await query(options.endpoints);
  const { isPolled = false, mayQuery = () => true } = options;
  const findAlarms = async () => (isPolled ? listReportedAlarms(servers) : fetchAlarms(servers, connect));
  const listRest = () => listUnqueried(servers).filter(mayQuery);
  let alarms = await findAlarms();
  const isCorrupt = () => alarms?.some(({ alarm }) => alarm === etcdserverpb.AlarmType.CORRUPT) === true;
  if (!servers.some(isWitness) || isCorrupt() || servers.some(({ conditions }) => conditions.some(isDataProblem))) {
    // This repeats because a newly queried member may list members that a partitioned member does not know.
    for (let rest = listRest(); rest.length > 0; rest = listRest()) {
      servers.push(...(await query(rest)));
    }
    alarms ??= await findAlarms();
  }
  const members = findMembers(servers);
  const hashes = options.comparesHashes || isCorrupt() ? await hashWitnesses(servers, connect) : undefined;
  return { now: options.now(), servers, members, alarms, hashes };
}

/** Whether the server's view holds for the cluster. A member with a full disk reports an alarm that only it has. */
function isWitness(server: ServerFacts): boolean {
  return server.readFailure === undefined && !hasCondition(server, "disk-full");
}

function findMembers(servers: readonly ServerFacts[]): ClusterFacts["members"] {
  const listing = servers.filter(({ members }) => members !== undefined);
  listing.sort((a, b) => (b.status?.raftAppliedIndex ?? 0) - (a.status?.raftAppliedIndex ?? 0));
  return (listing.find(isWitness) ?? listing[0])?.members;
}

function listUnqueried(servers: readonly ServerFacts[]): string[] {
  const urls = (findMembers(servers) ?? [])
    .filter(({ id }) => !servers.some(({ memberId }) => memberId === id))
    .flatMap((member) =>
      member.clientUrls.filter(
        (url) =>
          !servers.some((server) => server.endpoint === url || isMember(server, { ...member, clientUrls: [url] })),
      ),
    );
  return [...new Set(urls)];
}

function listReportedAlarms(servers: readonly ServerFacts[]): ClusterFacts["alarms"] {
  const status = servers.find((server) => isWitness(server) && server.status !== undefined)?.status;
  return status?.errors.flatMap((error) => parseAlarm(error) ?? []);
}

async function fetchAlarms(servers: readonly ServerFacts[], connect: ConnectOptions): Promise<ClusterFacts["alarms"]> {
  for (const { endpoint } of servers.filter(isWitness)) {
    const { response } = await withEndpoint(connect, endpoint, (caller) =>
      settle(caller.unary(Alarm, etcdserverpb.AlarmRequest.create(), connect.options)),
    );
    if (response !== undefined) return response.alarms;
  }
  return undefined;
}

async function hashWitnesses(servers: readonly ServerFacts[], connect: ConnectOptions): Promise<HashFacts | undefined> {
  const current = servers.filter((server) => isWitness(server) && !server.isProxy && server.status?.header);
  const byId = new Map(current.map((server) => [server.memberId, server]));
  if (byId.size < 2 || new Set(current.map(({ status }) => status!.header!.clusterId)).size > 1) return undefined;
  return fetchHashes(connect, [...byId.values()]);
}

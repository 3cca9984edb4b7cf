// Checks members that lost power together: a majority has every acknowledged write and continues, and fewer elect no
// leader.
import { join } from "node:path";
import type { Random } from "../../../../src/platform/base/index.ts";
import type { History } from "../clients/history.ts";
import { findStoreProblems } from "./found-store.ts";
import { forgottenVotes, type Vote } from "./promised-votes.ts";
import { Server } from "./server.ts";
import { largestMinority, majorityOf } from "./voters.ts";

/** If each member has made this many attempts without a leader, there will be none. */
const attemptsMin = 3;
const minorityPercent = 40;

export interface ClusterMember {
  readonly url: string;
  readonly flags: readonly string[];
  /**
   * From this time on it can start alone. The first members always can; one that joins needs the others for its first
   * start.
   */
  readonly independentMs: number;
  /** As in logs: hexadecimal. */
  readonly id: string;
}

interface ClusterCheck {
  readonly bin: string;
  readonly random: Random;
  readonly cutMs: number;
  readonly history: History;
  readonly members: readonly ClusterMember[];
  /** The configurations that may apply, as indexes of members. */
  readonly voters: readonly (readonly number[])[];
  /** All votes ever given. */
  readonly votes: readonly Vote[];
}

export async function checkCluster(paths: readonly string[], check: ClusterCheck): Promise<readonly string[]> {
  const { random, voters, cutMs, members } = check;
  const dataDirs = paths.map((path) => join(path, "data"));
  const forgotten = await votesForgotten(dataDirs, check);
  if (forgotten.length > 0) return forgotten;
  const size = Math.min(...voters.map(({ length }) => length));
  const [certain, other] = voters.map((places) =>
    shuffled(places, random).filter((place) => members[place]!.independentMs < cutMs),
  );
  const few = certain!.slice(0, largestMinority(size));
  if (few.length > 0 && random.below(100) < minorityPercent) {
    return withServers(few, { ...check, dataDirs }, (servers) => checkMinority(servers, size));
  }
  // During a configuration change it is unknown which majority applies: then all members start.
  const many = other ? [...new Set([...certain!, ...other])] : certain!.slice(0, majorityOf(size));
  return withServers(many, { ...check, dataDirs }, (servers) => checkMajority(servers, { ...check, size }));
}

async function votesForgotten(dataDirs: readonly string[], { members, votes, cutMs }: ClusterCheck): Promise<string[]> {
  const problems = dataDirs.map(async (dataDir, place) => {
    const { id } = members[place]!;
    const given = votes.filter(({ atMs, from }) => atMs < cutMs && from === id);
    const forgotten = await forgottenVotes(dataDir, given);
    return forgotten.map((problem) => `member ${place} ${problem}`);
  });
  return (await Promise.all(problems)).flat();
}

async function withServers(
  places: readonly number[],
  { bin, members, dataDirs }: ClusterCheck & { readonly dataDirs: readonly string[] },
  check: (servers: readonly Server[]) => Promise<string[]>,
): Promise<string[]> {
  const servers = await Promise.all(
    places.map((place) => Server.spawn({ bin, dataDir: dataDirs[place]!, flags: members[place]!.flags })),
  );
  try {
    const problems = [...(await check(servers)), ...servers.flatMap(({ damageReports }) => damageReports)];
    return problems.map((problem) => `members ${places.join(" and ")}: ${problem}`);
  } catch (error) {
    return [`members ${places.join(" and ")}: ${(error as Error).message}`];
  } finally {
    await Promise.all(servers.map((server) => server.end("SIGKILL")));
    for (const server of servers) server.keepLog();
  }
}

/** They try to elect a leader, and must fail. */
async function checkMinority(servers: readonly Server[], voters: number): Promise<string[]> {
  const isElected = () => servers.some((server) => server.countLogLines("became leader") > 0);
  // A member that does not know yet that it may vote tries as well, and logs that it cannot.
  const attempts = (server: Server) =>
    server.countLogLines("became pre-candidate") + server.countLogLines("cannot campaign");
  await Promise.all(servers.map((server) => server.until(() => isElected() || attempts(server) >= attemptsMin)));
  const ended = servers.filter(({ hasEnded }) => hasEnded);
  if (ended.length > 0) return ended.map(({ problem }) => `one does not start: ${problem}`);
  return isElected() ? [`${servers.length} of ${voters} voters elect a leader`] : [];
}

async function checkMajority(
  servers: readonly Server[],
  { size, ...check }: ClusterCheck & { readonly size: number },
): Promise<string[]> {
  const majority = majorityOf(size);
  const isHopeless = () => servers.filter(({ hasEnded }) => !hasEnded).length < majority;
  await Promise.all(servers.map((server) => server.until(() => server.isReady || isHopeless())));
  const ready = servers.filter(({ isReady }) => isReady);
  if (ready.length < majority) {
    const ended = servers.filter(({ hasEnded }) => hasEnded);
    const guilty = ended.length > 0 ? ended : servers.filter(({ isReady }) => !isReady);
    return [`no majority serves: ${guilty.map(({ problem }) => problem).join("\n")}`];
  }
  return findStoreProblems(ready[0]!.client, check);
}

function shuffled(places: readonly number[], random: Random): number[] {
  const left = [...places];
  return places.map(() => left.splice(random.below(left.length), 1)[0]!);
}

// The votes that a member gave, from the candidates' logs, and whether it still knows them.
import { cp, rm } from "node:fs/promises";
import { join } from "node:path";
import { formatHexId } from "../../../../src/platform/base/index.ts";
import { hostDisk, RealClock } from "../../../../src/platform/host/index.ts";
import type { HardState } from "../../../../src/raft/index.ts";
import { newestSnapshot, openWal, SnapshotFiles } from "../../../../src/store/wal/index.ts";
import type { LogLine } from "./server.ts";

export interface Vote {
  /** When the candidate received it. */
  readonly atMs: number;
  readonly term: number;
  /** IDs as in logs: hexadecimal. */
  readonly from: string;
  readonly to: string;
}

export function votesIn(log: readonly LogLine[]): Vote[] {
  return log.flatMap(({ atMs, text }) => {
    if (!text.includes('"received a vote"') || !text.includes('"role":"candidate"')) return [];
    const { term, from, member } = JSON.parse(text) as { term: number; from: string; member: string };
    // A candidate's vote for itself is logged before it is durable.
    return from === member ? [] : [{ atMs, term, from, to: member }];
  });
}

/** Checks that the member in this directory remembers its last vote. Returns what is wrong. */
export async function forgottenVotes(dataDir: string, votes: readonly Vote[]): Promise<string[]> {
  const last = votes.at(-1);
  if (last === undefined) return [];
  const given = `voted for ${last.to} in term ${last.term}`;
  try {
    const { term, vote } = await hardStateIn(dataDir);
    if (term > last.term || (term === last.term && formatHexId(vote) === last.to)) return [];
    return [`${given}, but knows of term ${term} and a vote for ${formatHexId(vote)}`];
  } catch (error) {
    return [`${given}, but its log cannot be read: ${(error as Error).message}`];
  }
}

/** Reads a copy, as opening a WAL repairs it. */
async function hardStateIn(dataDir: string): Promise<HardState> {
  const copy = `${dataDir}.copy`;
  try {
    for (const name of ["wal", "snap"]) {
      await cp(join(dataDir, "member", name), join(copy, name), { recursive: true });
    }
    const disk = hostDisk();
    const clock = new RealClock();
    const dir = join(copy, "wal");
    const files = new SnapshotFiles(disk, { dir: join(copy, "snap"), clock });
    const snapshot = await newestSnapshot(disk, files, { dir, clock });
    const start = snapshot?.metadata ?? { index: 0, term: 0 };
    const { wal, hardState } = await openWal(disk, { dir, clock, start });
    await wal.close();
    return hardState;
  } finally {
    await rm(copy, { recursive: true, force: true });
  }
}

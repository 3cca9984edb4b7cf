import assert from "node:assert/strict";
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { DataCondition } from "../../../src/platform/base/index.ts";
import { Cluster } from "../../support/cluster/cluster.ts";
import { eventually } from "../../support/cluster/eventually.ts";
import type { ClusterMember, MemberSpec } from "../../support/cluster/member.ts";
import { agreement } from "../../support/cluster/observe.ts";
import { defragment, fill, get, put } from "../../support/cluster/requests.ts";
import { flipBit, listFiles, overwrite } from "../../support/data-faults.ts";
import { filesOf } from "../../support/files-of.ts";

const quickChecks = ["--data-check-interval", "500ms", "--snapshot-count", "20"];
export const appliance: MemberSpec = { kind: "appliance" };
export type Three = [ClusterMember, ClusterMember, ClusterMember];

/** A cluster whose WALs begin with a snapshot, and whose backends have the key "first" on disk. */
export function withData(
  members: readonly MemberSpec[],
  work: (cluster: Cluster, members: Three) => Promise<void>,
): Promise<void> {
  const specs = members.map((one) =>
    one.kind === "upstream" ? one : { ...one, args: [...quickChecks, ...(one.args ?? [])] },
  );
  return Cluster.with({ members: specs }, async (cluster) => {
    await put(cluster.members[0]!, ["first", "right"]);
    await fill(cluster.members[0]!, { puts: 60, prefix: "key ", value: "x".repeat(200) });
    await agreement(cluster.members);
    await Promise.all(cluster.members.map(defragment));
    await work(cluster, cluster.members as Three);
  });
}

export function awaitCondition(
  member: ClusterMember,
  wanted: (found: DataCondition) => boolean,
): Promise<DataCondition> {
  return eventually(`${member.name} has the expected condition`, async () => {
    const found = JSON.parse((await member.get("/appliance/integrity"))!.body) as DataCondition;
    assert.ok(wanted(found), JSON.stringify(found));
    return found;
  });
}

/** @returns the cause of the last repair */
export async function awaitRepairs(member: ClusterMember, count: number): Promise<string> {
  const { repairs } = await awaitCondition(
    member,
    (found) => found.state === "intact" && found.repairs.length === count,
  );
  await member.ready();
  assert.equal(await eventually(`${member.name} serves`, () => get(member, "first")), "right");
  return repairs.at(-1)?.cause ?? "";
}

export const awaitAlarm = (member: ClusterMember) =>
  eventually("the alarm is raised", async () => (await member.get("/health"))?.body.includes("CORRUPT"));

export const lastSegment = ({ dataDir }: ClusterMember): string => listFiles(dataDir, ".wal").at(-1)!;

/** Damages the WAL before its snapshot, so that the member must renew it. It can then no longer rebuild a backend. */
export async function shortenLog(member: ClusterMember): Promise<void> {
  const first = lastSegment(member);
  flipBit(first, readFileSync(first).indexOf("right"));
  await awaitRepairs(member, 1);
  const { dataDir } = member;
  await member.stop();
  for (const path of [first, join(dataDir, "member/REPAIRS")]) rmSync(path);
  member.start();
  await member.ready();
}

/** What a power cut may leave after the last record of a stopped member. It could as well be a damaged entry. */
export function appendGarbage(member: ClusterMember): void {
  const end =
    readFileSync(lastSegment(member))
      .subarray(0, 1 << 20)
      .findLastIndex(Boolean) + 1;
  overwrite(lastSegment(member), Math.ceil(end / 8) * 8, Buffer.alloc(512, "Z"));
}

/** Starts a member that must exit without changing its data. @returns its last message */
export async function awaitRefusal(member: ClusterMember, args?: readonly string[]): Promise<string> {
  const before = await filesOf(join(member.dataDir, "member"));
  member.start(args);
  assert.equal((await member.exited).code, 1);
  assert.equal(await filesOf(join(member.dataDir, "member")), before);
  return JSON.parse(member.log.trimEnd().split("\n").at(-1)!).error;
}

export function acceptLoss(remedy: string): void {
  writeFileSync(/touch ([^ ;]+)/.exec(remedy)![1]!, "");
}

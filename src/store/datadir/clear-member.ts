// Finds a member's data, and puts it aside, so that its next start is that of a new member.
import { hash } from "node:crypto";
import { readdir, rename } from "node:fs/promises";
import { join } from "node:path";
import { hostDisk, keepAliveDuring, RealClock } from "../../platform/host/index.ts";
import { etcdserverpb } from "../../wire/protobuf/index.ts";
import { computeClusterId } from "../membership/index.ts";
import { salvageMetadata } from "../wal/index.ts";
import { memberTools, withStoppedMember } from "./data-dir.ts";
import { isOccupied, isReplacementUnfinished, type MemberLocation, memberPaths } from "./layout/index.ts";
import { exists } from "./new-directory.ts";
import { replaceMember } from "./replace-member.ts";

/** Whether any member data exists. A separate WAL directory counts too, as it survives the loss of the data disk. */
export async function hasMemberData({ dataDir, walDir }: MemberLocation): Promise<boolean> {
  if ((await isReplacementUnfinished(dataDir)) || (await isOccupied(join(dataDir, "member")))) return true;
  return walDir !== "" && (await exists(walDir)) && (await readdir(walDir)).some((name) => name.endsWith(".wal"));
}

/** Reads the start of the WAL, which needs no lock. @throws {Error} */
export async function readMemberIds({ dataDir, walDir }: MemberLocation): Promise<etcdserverpb.Metadata | undefined> {
  const place = { dir: memberPaths(dataDir, walDir).wal, clock: new RealClock() };
  const metadata = await keepAliveDuring(salvageMetadata(hostDisk(), place));
  return metadata && etcdserverpb.Metadata.decode(metadata);
}

/** Whether the cluster began with this member alone. A cluster's ID is the hash of its first members' IDs. */
export async function isSoleFounder(location: MemberLocation): Promise<boolean> {
  const ids = await readMemberIds(location);
  return (
    ids !== undefined && ids.clusterId === computeClusterId([ids.nodeId], (bytes) => hash("sha1", bytes, "buffer"))
  );
}

/** @returns the directories in which the data is kept @throws {DataInUseError} */
export function clearMember(location: MemberLocation, now: Date): Promise<readonly string[]> {
  const label = `removed-${now.toISOString().replace(/[-:]|\.\d+/g, "")}` as const;
  const tools = memberTools({ stderr: { isTerminal: false, write: () => undefined } });
  return withStoppedMember({ ...location, tools }, async () => {
    // The `proxy` directory is moved too, because without member data it would make etcd start as a proxy.
    const proxy = join(location.dataDir, "proxy");
    const kept = (await exists(proxy)) ? [`${proxy}.${label}`] : [];
    for (const path of kept) await rename(proxy, path);
    return [...(await replaceMember(location, { built: undefined, label })).keptAt, ...kept];
  });
}

import { basename, resolve } from "node:path";
import { listPinned } from "./disks.ts";
import { hostMarkerDisk } from "./host-marker.ts";
import { isWithin, MemberLayout, type MemberLocation, type MemberPart, separateWalDir } from "./member-layout.ts";

/** Finds the directories on this machine that must stay in place when all of a member's data is exchanged. */
export async function findLayout({ dataDir, walDir }: MemberLocation): Promise<MemberLayout> {
  const parts = (await listPinned(dataDir)).map((path) => basename(path) as MemberPart);
  const separate = separateWalDir({ dataDir, walDir });
  if (parts.length > 0 || isWithin(separate, resolve(dataDir, "member"))) parts.push("member");
  return new MemberLayout({ dataDir, walDir, disk: hostMarkerDisk() }, separate === "" ? parts : [...parts, "wal-dir"]);
}

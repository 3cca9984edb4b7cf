import type { ClusterMember } from "../../platform/base/index.ts";
export function byId(a: ClusterMember, b: ClusterMember): number {
  return a.id < b.id ? -1 : a.id > b.id ? 1 : 0;
}

/** Whether the member has published its name, which shows that it has run at least once. */
export function isStarted(member: ClusterMember): boolean {
  return member.name !== "";
}

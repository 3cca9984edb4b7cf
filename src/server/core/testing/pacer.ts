import type { Clock } from "../../../platform/base/index.ts";
import { LargeReads } from "../kv/large-reads.ts";
import type { Member } from "../member/member.ts";

/** `MemberKv.pace` without a member. */
export function createPacer(clock: Clock): Member["kv"]["pace"] {
  const largeReads = new LargeReads(clock);
  return (reading, held) => largeReads.pace(reading, held);
}

import type { Clock } from "../../../platform/base/index.ts";
import { PacedReader } from "../kv/paced-reader.ts";
import { ReadTurns } from "../kv/read-turns.ts";
import type { Member } from "../member/member.ts";

/** `Member.pace` without a member. */
export function createPacer(clock: Clock): Member["pace"] {
  const turns = new ReadTurns(clock);
  return (reading, held) => new PacedReader(reading, { held, turns });
}

import type { Member } from "../members/member.ts";
import type { ClientSession } from "../members/member-pool.ts";

/** Field 1 with a length: the header of a response, or the response in a part of a RangeStream. */
const headerTag = (1 << 3) | 2;
const revisionTag = 3 << 3;

/** The revision in the header of an encoded response, of which only the start is needed; 0 if there is none. */
export function readRevision(bytes: Buffer, at = 0, end: number = bytes.length): number {
  const readVarint = (): number => {
    for (let value = 0, scale = 1; at < end; scale *= 0x80) {
      const byte = bytes[at++]!;
      value += (byte & 0x7f) * scale;
      if (byte < 0x80) return value;
    }
    return 0;
  };
  if (bytes[at] !== headerTag) return 0;
  for (let tag = readVarint(); tag === headerTag || (tag > 0 && (tag & 7) === 0); tag = readVarint()) {
    const value = readVarint();
    if (tag === revisionTag) return value;
    if (tag === headerTag) end = Math.min(end, at + value);
  }
  return 0;
}

/** Records that a member has shown this revision to a client. */
export function noteRevision(revision: number, session: ClientSession, member: Member): void {
  if (revision > session.revision) session.revision = revision;
  if (revision > member.revision) member.revision = revision;
}

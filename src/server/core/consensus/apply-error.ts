import { errorMessage } from "../../../platform/base/index.ts";
import { type Entry, EntryType } from "../../../raft/index.ts";
import { kindOf } from "../../../store/apply/index.ts";
import type { EntryContent } from "../../../wire/protobuf/index.ts";

/** Identifies a log entry in the member's log lines, without any key or value. */
interface EntryDescription {
  readonly index: number;
  readonly term: number;
  /** The field of InternalRaftRequest, such as `txn`; or `v2`, `confChange`, `unknown`. */
  readonly type: string;
}

export function describeEntry({ index, term, type }: Entry, content: EntryContent | undefined): EntryDescription {
  if (type !== EntryType.normal) return { index, term, type: "confChange" };
  const kind = content?.kind === "v3" ? kindOf(content.request) : content?.kind;
  return { index, term, type: kind ?? "unknown" };
}

/**
 * A committed entry could not be applied. The member must stop, as skipping it would make its data differ from the
 * other members'.
 */
export class ApplyError extends Error {
  override readonly name = "ApplyError";

  constructor({ index, term, type }: EntryDescription, cause: unknown) {
    const reason = errorMessage(cause);
    super(`Cannot apply log entry ${index} (term ${term}, type ${type}): ${reason}`, { cause });
    if (cause instanceof Error) this.stack = `${this.name}: ${this.message}\n${cause.stack}`;
  }
}

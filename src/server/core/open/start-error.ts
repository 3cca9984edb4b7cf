import { formatHexId } from "../../../platform/base/index.ts";
import type { Remedy } from "../repair/facts.ts";

/** The data directory cannot be used for a start. The message is a single line for the operator. */
export class StartError extends Error {
  override readonly name = "StartError";
  /** What the message tells the operator to do, if `decide` has refused the start. */
  readonly action: Remedy | undefined;

  constructor(message: string, action?: Remedy) {
    super(message);
    this.action = action;
  }
}

/** The entries between the backend's consistent index and the start of the WAL are missing. */
export class BackendBehindError extends StartError {}

export function removedError(id: bigint): StartError {
  return new StartError(
    `Cannot start: member ${formatHexId(id)} has been permanently removed from its cluster; remove its data directory, and add it as a new member`,
  );
}

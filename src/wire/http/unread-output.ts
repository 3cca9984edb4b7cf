import type { Reservation, Turns } from "../../platform/base/index.ts";

/** Node keeps a string that is written to a socket, and its encoded copy. */
export const outputCopies = 2;

export interface Output {
  readonly memory: Reservation;
  readonly turns: Turns | undefined;
}

/** Charges output to the request's memory until the client has read it, and then waits for the request's next turn. */
export async function whileUnread(
  read: Promise<void>,
  { memory, turns, bytes }: Output & { readonly bytes: number },
): Promise<void> {
  memory.charge(outputCopies * bytes);
  memory.awaitClient(true);
  await read;
  memory.awaitClient(false);
  memory.shrink(outputCopies * bytes);
  if (bytes > 0) await turns?.take("heavy");
}

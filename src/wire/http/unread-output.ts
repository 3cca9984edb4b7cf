import type { Reservation } from "../../platform/base/index.ts";

/** Node keeps a string that is written to a socket, and its encoded copy. */
export const outputCopies = 2;

/** Charges output to a request until the client has read it. */
export async function whileUnread(
  read: Promise<void>,
  { memory, bytes }: { readonly memory: Reservation; readonly bytes: number },
): Promise<void> {
  memory.charge(outputCopies * bytes);
  memory.awaitClient(true);
  await read;
  memory.awaitClient(false);
  memory.shrink(outputCopies * bytes);
}

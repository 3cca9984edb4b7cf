// Which calls and connections the `MemoryBudget` drops when it needs memory back.
import type { MemoryAccount, Reservation } from "./memory-account.ts";

export interface SheddingOptions {
  readonly wantedBytes: number;
  /** The bytes that each account may keep. */
  readonly shareBytes: number;
  /** The additional bytes that the essential calls of all accounts may keep together, and so may their writes. */
  readonly reserveBytes: number;
  isEligible(reservation: Reservation): boolean;
  /** An order that takes precedence over the size. */
  compare?(a: Reservation, b: Reservation): number;
}

/**
 * Yields reservations that together hold `wantedBytes`, starting with the largest reservation of the largest account.
 * The caller must drop each one before it takes the next. A reservation that was dropped earlier may still hold memory,
 * for example for a write in the raft log. Such bytes are counted as already freed.
 */
export function* chooseDropped(
  accounts: Iterable<MemoryAccount>,
  { wantedBytes, shareBytes, reserveBytes, isEligible, compare = () => 0 }: SheddingOptions,
): Generator<Reservation, void> {
  if (wantedBytes <= 0) return;
  const large = [...accounts].filter(({ bytes, idleBytes }) => bytes - idleBytes > shareBytes);
  const listed = large.map((account) => ({ account, droppable: account.listForDropping() }));
  spare(listed, { reserveBytes, deserves: (one) => one.isEssential });
  // A write often holds more than each of the watchers whose events it causes, but dropping it frees nothing.
  spare(listed, { reserveBytes, deserves: (one) => one.kind === "writes" && one.refuse === undefined });
  const candidates: { readonly reservation: Reservation; readonly rank: number }[] = [];
  for (const { account, droppable } of listed) {
    // The rank is what the account still holds when its larger reservations are gone.
    let rank = sumBytes(droppable) - account.idleBytes;
    for (const reservation of droppable) {
      if (reservation.isDropped || account.connection.isDropped) wantedBytes -= reservation.bytes;
      else if (rank <= shareBytes) break;
      else if (!isEligible(reservation)) continue;
      else candidates.push({ reservation, rank });
      rank -= reservation.bytes;
    }
  }
  candidates.sort((a, b) => compare(a.reservation, b.reservation) || b.rank - a.rank);
  for (const { reservation } of candidates) {
    if (wantedBytes <= 0) return;
    const { account } = reservation;
    if (reservation.isDropped || account.connection.isDropped) continue;
    const [callBytes, accountBytes] = [reservation.bytes, account.bytes];
    yield reservation;
    wantedBytes -= account.connection.isDropped ? accountBytes : callBytes;
  }
}

/**
 * Removes the deserving calls from the lists as long as they fit into `reserveBytes`, starting with the accounts that
 * need the least. A call that waits for its client deserves nothing.
 */
function spare(
  listed: readonly { droppable: readonly Reservation[] }[],
  { reserveBytes, deserves }: { reserveBytes: number; readonly deserves: (one: Reservation) => boolean },
): void {
  const isSpared = (one: Reservation): boolean => deserves(one) && !one.isDropped && one.stalledSinceMs === undefined;
  const needs = listed.map((entry) => ({ entry, bytes: sumBytes(entry.droppable.filter(isSpared)) }));
  for (const { entry, bytes } of needs.sort((a, b) => a.bytes - b.bytes)) {
    reserveBytes -= bytes;
    if (reserveBytes < 0) break;
    entry.droppable = entry.droppable.filter((one) => !isSpared(one));
  }
}

function sumBytes(reservations: readonly Reservation[]): number {
  return reservations.reduce((sum, { bytes }) => sum + bytes, 0);
}

// Which calls and connections the `MemoryBudget` drops when it needs memory back.
import type { MemoryAccount, Reservation } from "./memory-account.ts";

interface SheddingOptions {
  readonly wantedBytes: number;
  /** The bytes that each account may keep. */
  readonly shareBytes: number;
  /** The additional bytes that the essential calls of all accounts may keep together. */
  readonly essentialBytes: number;
  isEligible(reservation: Reservation): boolean;
}

/**
 * Yields reservations that together hold `wantedBytes`, starting with the largest reservation of the largest account.
 * The caller must drop each one before it takes the next. A reservation that was dropped earlier may still hold memory,
 * for example for a write in the raft log. Such bytes are counted as already freed.
 */
export function* chooseDropped(
  accounts: Iterable<MemoryAccount>,
  { wantedBytes, shareBytes, essentialBytes, isEligible }: SheddingOptions,
): Generator<Reservation, void> {
  if (wantedBytes <= 0) return;
  const large = [...accounts].filter(({ bytes, idleBytes }) => bytes - idleBytes > shareBytes);
  const candidates: { readonly reservation: Reservation; readonly rank: number }[] = [];
  for (const { account, droppable } of spareEssential(large, essentialBytes)) {
    // The rank is what the account still holds when its larger reservations are gone.
    let rank = sumBytes(droppable) - account.idleBytes;
    for (const reservation of droppable) {
      if (reservation.isDropped) wantedBytes -= reservation.bytes;
      else if (rank <= shareBytes) break;
      else if (!isEligible(reservation)) continue;
      else candidates.push({ reservation, rank });
      rank -= reservation.bytes;
    }
  }
  for (const { reservation } of candidates.sort((a, b) => b.rank - a.rank)) {
    if (wantedBytes <= 0) return;
    const { account } = reservation;
    if (reservation.isDropped || account.connection.isDropped) continue;
    wantedBytes -= reservation === account.connection ? account.bytes : reservation.bytes;
    yield reservation;
  }
}

/**
 * Lists each account's droppable reservations. Essential calls are left out as long as they fit into `reserveBytes`,
 * starting with the accounts that need the least.
 */
function spareEssential(
  accounts: readonly MemoryAccount[],
  reserveBytes: number,
): { readonly account: MemoryAccount; readonly droppable: readonly Reservation[] }[] {
  const deserves = (one: Reservation): boolean => one.isEssential && !one.isDropped && one.stalledSinceMs === undefined;
  const listed = accounts.map((account) => {
    const droppable = account.listForDropping();
    return { account, droppable, essentialBytes: sumBytes(droppable.filter(deserves)) };
  });
  for (const entry of listed.toSorted((a, b) => a.essentialBytes - b.essentialBytes)) {
    reserveBytes -= entry.essentialBytes;
    if (reserveBytes < 0) break;
    entry.droppable = entry.droppable.filter((one) => !deserves(one));
  }
  return listed;
}

function sumBytes(reservations: readonly Reservation[]): number {
  return reservations.reduce((sum, { bytes }) => sum + bytes, 0);
}

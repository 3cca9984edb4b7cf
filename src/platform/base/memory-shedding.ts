// Which calls and connections the `MemoryBudget` drops when it needs memory back.
import type { MemoryAccount, Reservation } from "./memory-account.ts";

interface SheddingOptions {
  readonly wantedBytes: number;
  /** What each account may keep. */
  readonly shareBytes: number;
  /** What the essential calls of all accounts may keep besides. */
  readonly essentialBytes: number;
  isEligible(reservation: Reservation): boolean;
}

/**
 * Yields reservations that hold `wantedBytes` together, beginning with the largest of the largest account. The caller
 * drops each before it takes the next. A dropped one may keep its memory for a while, such as a write in the log: it
 * counts as dropped meanwhile.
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

/** Lists what may be dropped. The reserve goes first to the accounts that need least of it. */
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

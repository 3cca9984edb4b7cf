// The counters of /v2/stats/store.

/** The names are in the order in which the response lists them. */
const names = [
  "getsSuccess",
  "getsFail",
  "setsSuccess",
  "setsFail",
  "deleteSuccess",
  "deleteFail",
  "updateSuccess",
  "updateFail",
  "createSuccess",
  "createFail",
  "compareAndSwapSuccess",
  "compareAndSwapFail",
  "compareAndDeleteSuccess",
  "compareAndDeleteFail",
  "expireCount",
] as const;

export type CountName = (typeof names)[number];
/** Requests that this member has applied or served. */
export type Counts = Record<CountName, number>;

/** @param known - counts to begin with; others are 0 */
export function newCounts(known: Partial<Counts> = {}): Counts {
  return Object.fromEntries(names.map((name) => [name, known[name] ?? 0])) as Counts;
}

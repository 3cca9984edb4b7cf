// Releases up to 1.4 keep a member's state in marker files. An operator may have gone back to such a release, so they
// are merged into the record whenever they exist. Merging them again after a crash gives the same state.
import { type Disk, emptyMarker, jsonMarker, MarkerFile, markerNames } from "../../../platform/base/index.ts";
import { recoveryFormat } from "../layout/index.ts";
import { emptyState, type MemberState, type Pending, repairsKeptMax } from "./member-state.ts";

export const oldNames = { repairing: "REPAIRING", recovering: "RECOVERING", quotaAlarm: "QUOTA-ALARM" } as const;
const walRebuilt = /^WAL-REBUILT-([1-9]\d{0,14})$/;

type Note = Pick<Pending, "cause" | "peers">;

interface OldRepair extends Note, Pick<Pending & { kind: "log" }, "identity"> {
  readonly discardsBackend: boolean;
  readonly isDiverged: boolean;
  readonly isLogLost: boolean;
  /** The replacements are complete. The old files are being moved out, or the new ones in. */
  readonly install?: "out" | "in";
}

interface OldHistory extends Pick<MemberState, "repairs"> {
  readonly ownsAlarm: boolean;
  /** Releases up to 1.3 keep the term of WAL-REBUILT here. */
  readonly incompleteInTerm?: number;
}

const conflictFormat = jsonMarker<Note>(({ cause, peers }) => typeof cause === "string" && Array.isArray(peers));
const repairFormat = jsonMarker<OldRepair>(
  ({ peers, discardsBackend, isDiverged, isLogLost, install }) =>
    Array.isArray(peers) &&
    [undefined, "out", "in"].includes(install) &&
    [discardsBackend, isDiverged, isLogLost].every((flag) => typeof flag === "boolean"),
);
const historyFormat = jsonMarker<OldHistory>(
  ({ repairs, ownsAlarm }) => Array.isArray(repairs) && typeof ownsAlarm === "boolean",
);

/** @returns the path of a damaged marker instead, if no guess about it is safe */
export async function mergeOldMarkers(
  recorded: MemberState | undefined,
  { disk, dir }: { readonly disk: Disk; readonly dir: string },
): Promise<{ readonly state: MemberState; readonly repair: OldRepair | "damaged" | undefined } | string> {
  const state = recorded ?? emptyState;
  const names = await listNames(disk, dir);
  // The WAL may be half changed, or the request may have expired. Either guess could split the cluster.
  const recovery = await new MarkerFile(disk, `${dir}/${oldNames.recovering}`, recoveryFormat).read();
  if (recovery === "damaged") return `${dir}/${oldNames.recovering}`;

  const repair = await new MarkerFile(disk, `${dir}/${oldNames.repairing}`, repairFormat).read();
  let pending = repair === undefined ? state.pending : convertRepair(repair, dir);
  const conflict = await new MarkerFile(disk, `${dir}/${markerNames.conflict}`, conflictFormat).read();
  if (conflict !== undefined && pending?.kind !== "conflict") {
    const unknown = { cause: "its log conflicts with the leader's", peers: [] };
    pending = { kind: "conflict", ...(conflict === "damaged" ? unknown : conflict) };
  }

  const found = await historyMarker(disk, dir).read();
  const history = typeof found === "object" ? found : { repairs: [], ownsAlarm: found === "damaged" && !recorded };
  const added = history.repairs.filter(({ atMs }) => !state.repairs.some((one) => one.atMs === atMs));
  const ownAlarms = new Set(state.ownAlarms);
  if (history.ownsAlarm) ownAlarms.add("CORRUPT");
  if (names.includes(oldNames.quotaAlarm)) ownAlarms.add("NOSPACE");

  const terms = names.map((name) => Number(walRebuilt.exec(name)?.[1] ?? 0));
  const term = Math.max(history.incompleteInTerm ?? 0, state.rebuilt?.term ?? 0, ...terms);
  return {
    state: {
      pending,
      recovery: recovery ?? state.recovery,
      rebuilt: term === 0 ? undefined : { lossTerm: 0, ...state.rebuilt, term },
      ownAlarms: [...ownAlarms],
      repairs: [...state.repairs, ...added].sort((a, b) => a.atMs - b.atMs).slice(-repairsKeptMax),
    },
    repair,
  };
}

function convertRepair(repair: OldRepair | "damaged", dir: string): Pending {
  if (repair === "damaged")
    return { kind: "log", backend: "damaged", cause: `${dir}/${oldNames.repairing} is damaged`, peers: [] };
  const { cause, peers, identity } = repair;
  const backend = repair.isDiverged ? "diverged" : repair.discardsBackend ? "damaged" : undefined;
  if (repair.isLogLost) return { kind: "log", backend, identity, cause, peers };
  return backend === undefined ? { kind: "repaired", cause, peers } : { kind: "backend", backend, cause, peers };
}

/** Call this once the record has their content. */
export async function removeOldMarkers(disk: Disk, dir: string, { repairs }: MemberState): Promise<void> {
  const isOld = (name: string): boolean => Object.values<string>(oldNames).includes(name) || walRebuilt.test(name);
  for (const name of (await listNames(disk, dir)).filter(isOld))
    await new MarkerFile(disk, `${dir}/${name}`, emptyMarker).remove();
  const history = await historyMarker(disk, dir).read();
  if (history !== undefined && JSON.stringify(history) !== JSON.stringify({ repairs, ownsAlarm: false }))
    await writeRepairsNotice(disk, dir, repairs);
}

/** The file repeats the record's list in the format of release 1.4, so that the limit also holds after a downgrade. */
export function writeRepairsNotice(disk: Disk, dir: string, repairs: MemberState["repairs"]): Promise<void> {
  return historyMarker(disk, dir).write({ repairs, ownsAlarm: false });
}

function historyMarker(disk: Disk, dir: string): MarkerFile<OldHistory> {
  return new MarkerFile(disk, `${dir}/${markerNames.repairs}`, historyFormat);
}

export async function listNames(disk: Disk, dir: string): Promise<string[]> {
  return (await disk.exists(dir)) ? (await disk.readDirectory(dir)).map(({ name }) => name) : [];
}

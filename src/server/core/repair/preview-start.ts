import { dirname } from "node:path";
import { findExchange, StateRecord } from "../../../store/datadir/state/index.ts";
import { decide } from "./decide.ts";
import { describeFaults, describeObstacle } from "./describe-decision.ts";
import type { Facts } from "./facts.ts";
import { inspectData } from "./inspect-data.ts";
import { type DataPlace, findMisplacement, hasFiles } from "./inspect-log.ts";
import { repairsMaxDefault } from "./limits.ts";
import { listRecentRepairs } from "./repair.ts";

type Preview =
  | { readonly kind: "start" }
  | { readonly kind: "repair"; readonly detail: string; readonly needsOthers: boolean }
  | { readonly kind: "run" | "wait" | "refuse"; readonly detail: string; readonly remedy: string };

/** What a start would do with the data of a stopped member. It changes nothing, and contacts no other member. */
export async function previewStart(
  deps: DataPlace &
    Pick<Facts, "isAutomatic" | "forcedBy"> & { readonly name: string; readonly expected: Facts["others"] },
): Promise<Preview> {
  const { disk, dirs, clock } = deps;
  const record = new StateRecord(deps);
  const unfinished =
    (await findExchange({ disk, dataDir: dirname(record.dir), walDir: dirs.wal })) ?? (await record.read());
  if (typeof unfinished === "object")
    return unfinished.cause === undefined
      ? { kind: "start" }
      : { kind: "repair", detail: unfinished.cause, needsOthers: false };
  const found = { ...deps, ...(await inspectData({ ...deps, record, fault: undefined })) };
  const isDiskFailing = listRecentRepairs(record.state, clock).length >= repairsMaxDefault;
  const decision = decide({ ...found, isDiskFailing, isRunning: false, failures: {}, cluster: undefined });
  if ("obstacle" in decision) return { kind: decision.kind, ...describeObstacle(decision, found) };
  const detail = describeFaults(found);
  return detail === "" ? { kind: "start" } : { kind: "repair", detail, needsOthers: decision.kind === "survey" };
}

/** The files of a running member are changing, so this only checks that its next start would find the WAL. */
export async function previewRestart(place: DataPlace): Promise<Preview> {
  const kind = (await hasFiles(place.disk, place.dirs.wal, ".wal")) ? "usable" : "none";
  const misplaced = await findMisplacement({ kind }, { ...place, hasBackend: true });
  return misplaced ? { kind: "refuse", detail: misplaced.cause, remedy: misplaced.remedy } : { kind: "start" };
}

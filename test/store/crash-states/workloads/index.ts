import type { Workload } from "../workload.ts";
import { backup } from "./backup.ts";
import { catchingUp } from "./catching-up.ts";
import { compaction } from "./compaction.ts";
import { firstStart } from "./first-start.ts";
import { garbageCollection } from "./garbage-collection.ts";
import { importing, takingOver } from "./import.ts";
import { levelLogs } from "./level-logs.ts";
import { levelRotation } from "./level-rotation.ts";
import { membership } from "./membership.ts";
import { migration } from "./migration.ts";
import { repair } from "./repair.ts";
import { restarts } from "./restarts.ts";
import { restore } from "./restore.ts";
import { rotation } from "./rotation.ts";
import { steadyWrites } from "./steady-writes.ts";

/** The slowest come first, so that none is left running alone at the end. */
export const workloads: readonly Workload[] = [
  catchingUp,
  membership,
  firstStart,
  steadyWrites,
  rotation,
  garbageCollection,
  compaction,
  levelLogs,
  levelRotation,
  migration,
  repair,
  restarts,
  restore,
  importing,
  takingOver,
  backup,
];

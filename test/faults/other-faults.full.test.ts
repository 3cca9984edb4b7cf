import { test } from "node:test";
import { checkMatrix } from "./matrix.ts";
import { listDataFaults, listDifferences } from "./member-faults.ts";
import { listBackupFaults, listClusterFaults } from "./site-faults.ts";

test("faults of settings, the cluster, backups and data have one diagnosis", (t) =>
  checkMatrix(t, { groups: [listDifferences, listClusterFaults, listBackupFaults, listDataFaults] }));

import { test } from "node:test";
import { checkMatrix } from "./matrix.ts";
import { listDiskFaults, listOutages } from "./member-faults.ts";

test("outages and faults of a disk have one diagnosis", (t) =>
  checkMatrix(t, { groups: [listOutages, listDiskFaults], endsWithRecovery: true }));

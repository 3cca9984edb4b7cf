// Goal: the outcomes in table.ts are those of release 1.4 itself.
import { buildRelease } from "../../../scripts/upstream/build-release.ts";
import { recordedCommit } from "./build-row.ts";
import { runTable } from "./run-table.ts";

runTable([await buildRelease(recordedCommit)], "1.4");

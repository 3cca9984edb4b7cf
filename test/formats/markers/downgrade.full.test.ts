// Goal: after the current program has used a data directory, release 1.4 either continues on it or refuses to start.
import { test } from "node:test";
import { buildRelease } from "../../../scripts/upstream/build-release.ts";
import { ownCommand } from "../../support/own-command.ts";
import { temporaryDirectory } from "../../support/temporary-directory.ts";
import { buildRow, recordedCommit } from "./build-row.ts";
import { DataFiles } from "./observe.ts";
import { checkStart } from "./run-table.ts";
import { type Outcome, rows } from "./table.ts";

const previous = [await buildRelease(recordedCommit)];

/** The rows, and whether a start converts a state that is still pending. One that waits or fails converts nothing. */
const isPending = {
  "no marker: a single member": false,
  "REPAIRING, installing wal and backend: in, not begun": false,
  "REPAIRS: beyond the limit with intact data, until it is deleted": false,
  "RECOVER: valid": false,
  "CONFLICT: until it is deleted": false,
  "REPAIRING: diverged": false,
  "REPAIRING: log lost, on a single member": false,
  "WAL-REBUILT: its content does not matter": true,
};

for (const [name, refuses] of Object.entries(isPending)) {
  test(`release 1.4 ${refuses ? "refuses" : "goes on"} after a start on: ${name}`, async (t) => {
    const row = rows.find((one) => one.name === name)!;
    const built = buildRow(await temporaryDirectory(t), row);
    const current = { command: ownCommand("etcd"), row, built, original: new DataFiles(built) };
    const outcome = row.changedTo ?? row.outcome;
    await checkStart(t, current, outcome);
    // A start that waits changes nothing, and release 1.4 prints its own remedies.
    const continued = outcome.kind === "waits" ? row.outcome : outcome;
    const expected = refuses ? { kind: "exits", cause: /REPLACING is damaged/, kept: "untouched" } : continued;
    await checkStart(t, { ...current, command: previous }, expected as Outcome);
    await checkStart(t, current, outcome);
  });
}

// Starts a program twice on the directory of each row, and compares what happens with the recorded outcome.
import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:net";
import { join } from "node:path";
import { describe, type TestContext, test } from "node:test";
import { freeAddress } from "../../support/addresses.ts";
import { eventually } from "../../support/cluster/eventually.ts";
import { temporaryDirectory } from "../../support/temporary-directory.ts";
import { applyStep, type BuiltRow, buildRow } from "./build-row.ts";
import { DataFiles, type Observation, observe } from "./observe.ts";
import { SampleMember } from "./sample-member.ts";
import { type Outcome, type Row, rows } from "./table.ts";

/** Most of a row's time is spent waiting for the member's timers. */
const rowsAtOnce = 5;

export interface Trial {
  readonly command: readonly string[];
  readonly row: Row;
  readonly built: BuiltRow;
  /** The files before the first start. */
  readonly original: DataFiles;
}

function assertOutcome(found: Observation, { kept: _, ...expected }: Outcome): void {
  if (found.kind === "exits" && expected.kind === "exits") {
    assert.match(found.error, expected.cause);
    assert.equal(found.code, 1);
  } else assert.deepEqual(found, expected);
}

async function awaitConnection(t: TestContext, path: string): Promise<void> {
  const server = createServer((socket) => socket.destroy()).listen(path);
  await once(server, "connection", { signal: AbortSignal.any([t.signal, AbortSignal.timeout(60_000)]) }).finally(() =>
    server.close(),
  );
}

export async function checkStart(
  t: TestContext,
  { command, row, built, original }: Trial,
  expected: Outcome,
): Promise<void> {
  const before = new DataFiles(built);
  const member = new SampleMember(command, { ...built, name: "m1", endpoint: await freeAddress() });
  try {
    if (row.logs !== undefined) assert.ok(await member.log.shows(row.logs, { from: 0 }), `it logs ${row.logs}`);
    if (row.dials !== undefined) await awaitConnection(t, join(built.directory, row.dials));
    const check = async (): Promise<true> => {
      assertOutcome(await observe(member), expected);
      return true;
    };
    await (row.isEventual ? eventually("it has the recorded outcome", check, { everyMs: 200 }) : check());
  } catch (error) {
    t.diagnostic(member.log.tail);
    throw error;
  } finally {
    await member.stop();
  }
  const after = new DataFiles(built);
  if (expected.kept === "untouched") after.assertSameAs(before);
  else assert.deepEqual(after.listKept(original), expected.kept, "the parts of the old data that are kept");
}

/** @param release "current" expects the intended differences from release 1.4 */
export function runTable(command: readonly string[], release: "1.4" | "current"): void {
  describe(`the data directories of release 1.4, with the ${release} program`, { concurrency: rowsAtOnce }, () => {
    for (const row of rows) {
      test(row.name, async (t) => {
        const built = buildRow(await temporaryDirectory(t), row);
        const trial = { command, row, built, original: new DataFiles(built) };
        const outcome = (release === "current" ? row.changedTo : undefined) ?? row.outcome;
        await checkStart(t, trial, outcome);
        await checkStart(t, trial, outcome);
        if (row.afterwards === undefined) return;
        applyStep(built.directory, row.afterwards.step);
        await checkStart(t, trial, row.afterwards.outcome);
        await checkStart(t, trial, row.afterwards.outcome);
      });
    }
  });
}

// Network faults on the leader or a follower, with or without users: see docs/internals/testing/network.md.
// FAULTS=REGEXP selects other rows by their names.
import assert from "node:assert/strict";
import { join } from "node:path";
import type { TestContext } from "node:test";
import { testSeed } from "../../src/platform/base/testing/test-run.ts";
import { buildGo } from "../support/build-go.ts";
import { runsUpstream } from "../support/cluster/member.ts";
import { requireNamespaces } from "../support/cluster/network/ip.ts";
import { temporaryDirectory } from "../support/temporary-directory.ts";
import { requireUpstream } from "../support/upstream.ts";
import { faults } from "./faults.ts";
import { type ApplicationReport, type RowOptions, runRow } from "./row.ts";
import { startSite } from "./site.ts";

/** What the simulation leaves out: the kernel's TCP, DNS, TLS, JSON and the Go client. */
const defaultRows = [
  "silent host, leader, with users",
  "partition, follower, with users",
  "forgotten NAT entries, follower, with users",
  "slow DNS, leader, with users",
  "bandwidth, leader, without users",
  "loss, follower, without users",
  "outbound partition, leader, without users",
  "lost site, follower, without users",
];
const selected = new RegExp(process.env.FAULTS ?? `^(${defaultRows.join("|")})$`);
const stallMsMax = 5_000;

/** Runs the rows as subtests of `t`, which should allow a concurrency of 2: the two sites mostly wait. */
export async function runMatrix(t: TestContext): Promise<void> {
  if (!requireNamespaces(t) || requireUpstream(t, "go") === undefined) return;
  t.diagnostic(`TEST_SEED=${testSeed}`);
  const goDriver = join(await temporaryDirectory(t), "go-driver");
  await buildGo(join(import.meta.dirname, "go-driver"), goDriver);
  const runSite = async (hasUsers: boolean) => {
    const users = hasUsers ? "with users" : "without users";
    const rows = Object.entries(faults)
      .flatMap(([name, fault]) =>
        (["leader", "follower"] as const).map((role) => ({ name: `${name}, ${role}, ${users}`, fault, role })),
      )
      .filter(({ name }) => selected.test(name));
    await t.test(users, { concurrency: 1, skip: rows.length === 0 }, async (t) => {
      const site = await startSite(t, { hasUsers, goDriver });
      for (const row of rows) await t.test(row.name, (t) => checkRow(t, { site, ...row }));
    });
  };
  await Promise.all([runSite(false), runSite(true)]);
}

async function checkRow(t: TestContext, row: RowOptions): Promise<void> {
  try {
    const reports = await runRow(t, row);
    t.diagnostic(formatReports(reports));
    if (!runsUpstream("appliance")) assert.deepEqual(reports.flatMap(listFailures), []);
  } catch (error) {
    for (const { name, logTail } of row.site.cluster.members) t.diagnostic(`== ${name}\n${logTail}`);
    throw error;
  }
}

/** The Go client keeps using a member that accepts its connection, so it has no limits with all endpoints. */
function listFailures({ library, route, stallsMs, lostLeases, ended, errors }: ApplicationReport): string[] {
  if (library === "Go" && route.kind === "affected") return [];
  const hasStallLimit = library !== "Go" || route.kind !== "healthy";
  const stalls = Object.entries(stallsMs).filter(([, ms]) => hasStallLimit && ms > stallMsMax);
  return [
    ...(lostLeases > 0 ? [`lost ${lostLeases} leases`] : []),
    ...ended,
    ...stalls.map(([activity, ms]) => `the ${activity} stalled for ${Math.round(ms)} ms`),
    ...(stalls.length > 0 ? errors : []),
  ].map((failure) => `${library} at ${route.name}: ${failure}`);
}

/** The longest stall, the lost leases and the ended operations, by library and kind of route. */
function formatReports(reports: readonly ApplicationReport[]): string {
  const groups = Map.groupBy(reports, ({ library, route }) => `${library} ${route.kind}`);
  const cells = [...groups].map(([name, group]) => {
    const stallMs = Math.max(...group.flatMap(({ stallsMs }) => Object.values(stallsMs)));
    const lost = group.reduce((sum, { lostLeases }) => sum + lostLeases, 0);
    return `${name}: ${(stallMs / 1_000).toFixed(1)} s, ${lost} lost, ${group.flatMap(({ ended }) => ended).length} ended`;
  });
  return cells.join(" | ");
}

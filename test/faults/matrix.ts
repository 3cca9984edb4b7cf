// Goal: for each fault, doctor, the status lines, the console and the alerts name the same cause, clients of proxies
// are served, and doctor's remedy ends it. FAULTS=REGEXP selects rows by their names.
import assert from "node:assert/strict";
import type { TestContext } from "node:test";
import { missingBrowser } from "../console/page/browser.ts";
import { install, missingMicromamba } from "../programs/support/install.ts";
import { mayMount } from "../store/durability/small-disk.ts";
import { eventually } from "../support/cluster/eventually.ts";
import { skipOutsideCi } from "../support/skip.ts";
import { checkFault, type Fault, type Role } from "./check-fault.ts";
import { FaultSite } from "./fault-site.ts";

const selected = new RegExp(process.env.FAULTS ?? "");

interface MatrixPart {
  readonly groups: readonly ((site: FaultSite) => Fault[])[];
  readonly endsWithRecovery?: boolean;
}

/** Runs some rows on one cluster. All of them together would come close to the time limit of a test file. */
export async function checkMatrix(t: TestContext, { groups, endsWithRecovery }: MatrixPart): Promise<void> {
  if (!mayMount()) return t.skip("a small disk needs root");
  if (missingBrowser !== undefined) return skipOutsideCi(t, missingBrowser);
  const bin = await install({ name: "prometheus", conda: ["prometheus=2.34.0"] });
  if (bin === undefined) return skipOutsideCi(t, missingMicromamba);
  const site = await FaultSite.create(t, bin);
  let hasFailed = false;
  for (const fault of groups.flatMap((list) => list(site))) {
    const roles: readonly Role[] = fault.dependsOnRole ? ["follower", "leader"] : ["follower"];
    for (const role of roles) {
      const name = fault.dependsOnRole ? `the ${role} ${fault.name}` : fault.name;
      if (!selected.test(name)) continue;
      await t.test(name, { skip: hasFailed && "the fault of a failed row remains" }, (row) =>
        checkFault(row, { site, fault, role }).catch((error: unknown) => {
          hasFailed = true;
          row.diagnostic(site.logTails);
          throw error;
        }),
      );
    }
  }
  const name = "the advised recovery works after a permanent loss";
  if (endsWithRecovery && selected.test(name)) await t.test(name, { skip: hasFailed }, () => checkRecovery(site));
}

/** This leaves one member, so it comes last. */
async function checkRecovery(site: FaultSite): Promise<void> {
  await Promise.all([site.m2.host.kill(), site.m3.host.kill()]);
  const { remedy } = await eventually("doctor reports the loss", async () =>
    (await site.runDoctor(site.m1, [])).find(({ code }) => code === "quorum-lost"),
  );
  await site.m1.host.ctl(.../etcdctl (.*) on a survivor/.exec(remedy!)![1]!.split(" "), ...site.restartFlags, "--yes");
  const findings = await site.runDoctor(site.m1, ["--cluster"]);
  assert.deepEqual(
    findings.filter(({ severity }) => severity === "problem"),
    [],
  );
}

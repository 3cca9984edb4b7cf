// Random sequences of operations on a cluster with TLS, users, a proxy, continuous backups and a writer. The model is
// the list of acknowledged writes and of the machines. LIFECYCLE_SEQUENCES sets the number of sequences.
// @weight machine
import assert from "node:assert/strict";
import { describe, type TestContext, test } from "node:test";
import { SeededRandom } from "../../src/platform/base/testing/seeded-random.ts";
import { testSeeds } from "../../src/platform/base/testing/test-run.ts";
import { eventually } from "../support/cluster/eventually.ts";
import { hangTimeout } from "../support/hosts/host.ts";
import { Backups } from "./backups.ts";
import { awaitCurrentCertificates } from "./certificates.ts";
import { chooseStep, type Scene } from "./operations.ts";
import { Operator } from "./operator.ts";
import { Site } from "./site.ts";
import { Writer } from "./writer.ts";

const sequences = Number(process.env.LIFECYCLE_SEQUENCES ?? 3);
const steps = 10;
/** Findings about the speed of the machine that runs the test. */
const latencyCodes = ["wal-fsync-slow", "backend-commit-slow", "cpu-wait-high"];

async function checkEverything({ site, writer, backups }: Scene): Promise<void> {
  const revision = await writer.goesOn();
  await awaitCurrentCertificates(site);
  await writer.check("the proxy", () => writer.listKeys());
  for (const host of site.members) {
    await writer.check(host.name, async () => (await host.ctl("get", "app/", "--prefix", "--keys-only")).split("\n"));
  }
  await backups.awaitRecorded(revision);
  assert.ok((await backups.make()) >= revision, "the backup is current");
  const { members } = JSON.parse(await backups.host.ctl("member", "list", "-w", "json"));
  assert.deepEqual(
    members.map((member: { name: string; clientURLs: string[] }) => `${member.name}=${member.clientURLs}`).sort(),
    site.members.map(({ name, clientUrl }) => `${name}=${clientUrl}`).sort(),
  );
  const expected = [...latencyCodes, "compaction-missing", ...(site.members.length % 2 === 0 ? ["voters-even"] : [])];
  const isClean = async () => {
    const { stdout } = await backups.host.tryCtl(["doctor", "--cluster", "--backup", backups.directory, "-w", "json"]);
    const findings: { severity: string; code: string }[] = JSON.parse(stdout);
    assert.deepEqual(
      findings.filter(({ severity, code }) => severity !== "fine" && !expected.includes(code)),
      [],
    );
    return findings.some(({ code }) => code === "recorder-current");
  };
  await eventually("doctor finds nothing", isClean, hangTimeout);
}

async function runSequence(t: TestContext, seed: number): Promise<void> {
  const ends: (() => unknown)[] = [];
  t.after(async () => {
    for (const end of ends.toReversed()) await end();
  });
  const site = await Site.create({ after: (end) => ends.push(end) });
  const [writer, backups] = [new Writer(site.proxy), await Backups.start(site)];
  ends.push(() => Promise.all([writer.close(), backups.kill()]));
  const scene = { site, writer, backups, operator: new Operator(), random: new SeededRandom(seed) };
  const done: string[] = [];
  try {
    writer.resume();
    await checkEverything(scene);
    while (done.length < steps) {
      const { name, run } = chooseStep(scene);
      done.push(name);
      await run();
      await checkEverything(scene);
    }
  } catch (cause) {
    const logs = `${site.logTails}\n--- recorder\n${backups.log.tail}`;
    throw new Error(`after ${done.join("; ")}: ${(cause as Error).message}\n${logs}`, { cause });
  }
  t.diagnostic(`${done.join("; ")}: ${writer.acknowledged.length} writes`);
}

// Three sequences keep two cores busy.
describe("after each operation, everything still works", { concurrency: 3 }, () => {
  for (const seed of testSeeds(sequences)) test(`seed ${seed}`, (t) => runSequence(t, seed));
});

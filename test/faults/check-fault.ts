// The columns of the matrix: what must hold during every fault, and after its remedy.
import assert from "node:assert/strict";
import type { TestContext } from "node:test";
import type { Finding } from "../../src/platform/base/index.ts";
import { eventually } from "../support/cluster/eventually.ts";
import { hangTimeout } from "../support/hosts/host.ts";
import type { FaultSite } from "./fault-site.ts";
import type { Machine } from "./machine.ts";
import { ProxyClients } from "./proxy-clients.ts";

export interface Fault {
  readonly name: string;
  /** Where the fault is, and where its remedy is typed. */
  readonly machine: Machine;
  /** Whether it is tested with that machine as the leader too. */
  readonly dependsOnRole: boolean;
  inject(role: Role): unknown;
  /** All of doctor's problems and warnings, as `code member`. The first has the remedy. */
  readonly findings: readonly string[];
  /** All alerts that fire, as `name instance`. */
  readonly alerts: readonly string[];
  /** Findings and alerts that are true if they appear, but depend on timing. */
  readonly optional?: RegExp;
  /** By the name of the machine. */
  readonly status: Readonly<Record<string, RegExp>>;
  /** Whether no client can write. */
  readonly isOutage?: boolean;
  /** What to do for each part of the remedy. By default, the matching text is run as a command. */
  readonly remedy: readonly (RegExp | { readonly says: RegExp; run(text: string): unknown })[];
}

export type Role = "leader" | "follower";

/** These describe the past: the p99 since the start, the load of the last minute, and the repairs of earlier rows. */
const aboutThePast = /^(wal-fsync-slow|backend-commit-slow|cpu-wait-high|data-repaired|EtcdDataRepaired) /;
const pastInWords = /p99 is|waited for a CPU|was repaired/;

const summarize = ({ code, member, about }: Finding): string => `${code} ${member ?? about}`;
const maskNumbers = (text: string): string => text.replace(/[\d.]*\d/g, "N");

function selectFaults(findings: readonly Finding[]): Finding[] {
  return findings.filter((one) => /problem|warning/.test(one.severity) && !aboutThePast.test(summarize(one)));
}

function assertSame(actual: readonly string[], expected: readonly string[], optional?: RegExp): void {
  const required = actual.filter((one) => !aboutThePast.test(one) && !optional?.test(one));
  assert.deepEqual([...new Set(required)].sort(), expected.toSorted());
}

async function until(what: string, check: () => unknown): Promise<void> {
  await eventually(what, async () => [await check()], hangTimeout);
}

export async function checkFault(t: TestContext, { site, fault, role }: { site: FaultSite; fault: Fault; role: Role }) {
  await site.moveLeader(role === "leader" ? fault.machine : site.m1);
  // Each new connection of the reverse proxy goes to another member.
  const endpoints = [site.proxyUrl, site.proxyUrl, site.proxyUrl];
  if (fault.dependsOnRole) endpoints.push(await site.startGrpcProxy(t, fault.machine));
  const clients = new ProxyClients(endpoints);
  t.after(() => clients.close());
  await clients.settle();

  await fault.inject(role);
  await Promise.all([fault.isOutage || clients.settle(), checkMonitoring(site, fault)]);
  const [findings] = await Promise.all([checkDoctor(site, fault), checkLocalDoctor(site, fault)]);
  await Promise.all([fault.isOutage || clients.check(), fault.machine === site.proxy || checkConsole(site, findings)]);

  await applyRemedy(fault, findings.find((one) => summarize(one) === fault.findings[0])!);
  await checkHealthy(site);
  await clients.settle();
  clients.history.assertLinearizable();
}

async function checkMonitoring(site: FaultSite, { status, alerts, optional }: Fault): Promise<void> {
  for (const [name, pattern] of Object.entries(status)) {
    const machine = [...site.members, site.proxy].find((one) => one.name === name)!;
    await until(`the status of ${name} shows the fault`, () => assert.match(machine.status, pattern));
  }
  await until("the alerts fire", async () => assertSame(await site.prometheus.listFiring(), alerts, optional));
}

async function checkDoctor(site: FaultSite, fault: Fault): Promise<Finding[]> {
  return eventually("doctor names the fault", async () => {
    const found = selectFaults(
      await site.runDoctor(fault.machine === site.proxy ? site.proxy : site.m1, ["--cluster"]),
    );
    assertSame(found.map(summarize), fault.findings, fault.optional);
    return found;
  });
}

/** On the faulty machine and without --cluster, doctor may know less, but says nothing else. There is no second try. */
async function checkLocalDoctor(site: FaultSite, { machine, findings, optional }: Fault): Promise<void> {
  const found = selectFaults(await site.runDoctor(machine, []));
  assert.notDeepEqual(found, []);
  for (const one of found) {
    const summary = summarize(
      one.about.includes("//") && machine !== site.proxy ? { member: machine.name, ...one } : one,
    );
    assert.ok(
      findings.includes(summary) || optional?.test(summary) || one.code === "quorum-unknown",
      JSON.stringify(one),
    );
    if (!findings.includes("quorum-lost cluster")) assert.doesNotMatch(one.remedy!, /cluster recover|etcdctl restore/);
  }
}

function checkConsole(site: FaultSite, findings: readonly Finding[]): Promise<void> {
  return until("the console agrees with doctor", async () => {
    const shown = (await site.readConsole()).filter(
      (item) => /^(problem|warning)/i.test(item) && !pastInWords.test(item),
    );
    const shows = (item: string, { member = "", text, remedy }: Finding): boolean =>
      item.includes(member) && [text, remedy!].every((part) => maskNumbers(item).includes(maskNumbers(part)));
    assert.deepEqual(
      {
        missing: findings.filter((one) => !shown.some((item) => shows(item, one))),
        additional: shown.filter((item) => !findings.some((one) => shows(item, one))),
      },
      { missing: [], additional: [] },
    );
  });
}

async function applyRemedy({ remedy: steps, machine }: Fault, { remedy }: Finding): Promise<void> {
  for (const step of steps) {
    const { says, run } = step instanceof RegExp ? { says: step, run: (text: string) => machine.run(text) } : step;
    assert.match(remedy!, says);
    await run(says.exec(remedy!)![0]);
  }
}

async function checkHealthy(site: FaultSite): Promise<void> {
  await until("every status is clean", () => {
    for (const { status } of site.members) {
      assert.match(status, /^(leader|follower), leader m\d, (WARNING: its data was repaired[^,]*, )?revision/);
    }
    assert.match(site.proxy.status, /^proxy to 3 of 3 members/);
  });
  await Promise.all([
    until("the alerts clear", async () => assertSame(await site.prometheus.listFiring(), [])),
    until("doctor finds nothing", async () =>
      assert.deepEqual(selectFaults(await site.runDoctor(site.m1, ["--cluster"])), []),
    ),
    checkConsole(site, []),
  ]);
}

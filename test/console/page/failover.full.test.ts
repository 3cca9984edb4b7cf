// Goal: the console outlives the member that it was started with, and offers only what can work where it is served.
import assert from "node:assert/strict";
import { afterEach, test } from "node:test";
import type { Locator } from "playwright-core";
import { Cluster } from "../../support/cluster/cluster.ts";
import type { ClusterMember } from "../../support/cluster/member.ts";
import { startProxy } from "../../support/cluster/proxy.ts";
import { usePage } from "./page-test.ts";
import { callApi, putAll } from "./served-page.ts";

let cluster: Cluster;
const shared = usePage({
  start: async () => {
    const members = ["alpha", "bravo", "charlie"].map((name) => ({ kind: "appliance", name }) as const);
    cluster = await Cluster.start({ members, args: ["--console"] });
    return { endpoint: cluster.members[0]!.endpoint, stop: () => cluster.dispose() };
  },
});

afterEach(async () => {
  for (const member of cluster?.members ?? []) if (!member.isRunning) member.start();
  await cluster?.ready();
});

const rowOf = ({ name }: ClusterMember): Locator => shared.page.locator(".members tbody tr", { hasText: name });
const buttonsOf = (member: ClusterMember): Promise<string[]> => rowOf(member).getByRole("button").allTextContents();
const stateOf = (member: ClusterMember, state: string): Locator => rowOf(member).locator(".badge", { hasText: state });

async function openAt(url: string): Promise<void> {
  await shared.page.goto("about:blank");
  await shared.page.goto(`${url}/console/#/cluster`);
}

test("with one endpoint of three, watches, health and actions continue after that member is killed", async () => {
  const { page } = shared;
  const [given, other] = cluster.members as [ClusterMember, ClusterMember];
  await cluster.moveLeader(given);
  await shared.open("/changes");
  await page.getByText("Watching:").waitFor();
  await page.locator(".health .badge", { hasText: /^healthy$/ }).waitFor();
  await given.kill();
  await other.ready();
  await putAll(other.endpoint, [["/after-the-kill", ""]]);
  await page.getByRole("row", { name: "/after-the-kill" }).waitFor();
  await page.locator(".health .badge", { hasText: "degraded" }).waitFor();
  await page.getByRole("link", { name: "Cluster" }).click();
  await stateOf(await cluster.leader(), "leader").waitFor();
  await stateOf(given, "no response").waitFor();
  await rowOf(other).getByRole("button", { name: "Defragment …" }).click();
  await shared.button("Defragment").click();
  await shared.notice("Done: Defragment bravo").waitFor();
});

test("while a member is down, removing another has a warning, and no report claims too much", async () => {
  const { page } = shared;
  const [live, , dead] = cluster.members as [ClusterMember, ClusterMember, ClusterMember];
  const warning = page.getByRole("dialog").getByText("No response from charlie");
  await cluster.moveLeader(live);
  await shared.open("/cluster");
  await page.getByText("No alarms.").waitFor();
  await page.getByText("No proxy is known.").waitFor();
  await rowOf(live).getByRole("button", { name: "Remove …" }).click();
  await page.getByText("Remaining voting members: 2").waitFor();
  assert.equal(await warning.count(), 0);
  await dead.kill();
  await warning.waitFor();
  await shared.open("/cluster");
  await page.getByText("there is no report from charlie").waitFor();
  await page.getByRole("region", { name: "Certificates" }).getByText("do not use TLS").waitFor();
  await stateOf(dead, "no response").waitFor();
  assert.equal(await page.getByText(/No alarms\.|No proxy is known|found no problems/).count(), 0);
  assert.deepEqual(await buttonsOf(dead), ["Remove …"]);
  await rowOf(dead).getByRole("button").click();
  await page.getByText("Remaining voting members: 2").waitFor();
  assert.equal(await warning.count(), 0);
});

test("an alarm of one member is shown once, with the member's name", async () => {
  const { page } = shared;
  const { endpoint, id } = cluster.members[1]!;
  await callApi(endpoint, "maintenance/alarm", { action: "ACTIVATE", memberID: String(id), alarm: "NOSPACE" });
  await shared.open("/cluster");
  await page.getByText("Alarm NOSPACE on bravo", { exact: true }).waitFor();
  assert.doesNotMatch((await page.locator(".members").textContent())!, new RegExp(`NOSPACE|${id}`));
  await shared.button("Disarm …").click();
  await shared.button("Disarm").click();
  await page.getByText("No alarms.").waitFor();
});

test("the leader's console offers Make leader, and a follower's does not", async () => {
  const leader = await cluster.leader();
  const [follower, third] = (await cluster.followers()) as [ClusterMember, ClusterMember];
  await openAt(leader.clientUrl);
  await rowOf(follower).getByRole("button", { name: "Make leader …" }).click();
  await shared.button("Make leader").click();
  await stateOf(follower, "leader").waitFor();
  assert.deepEqual(await buttonsOf(leader), ["Defragment …", "Remove …"]);
  assert.deepEqual([await buttonsOf(follower), await buttonsOf(third)], [["Remove …"], ["Remove …"]]);
});

test("through a proxy, Defragment moves to the member that serves the console now", async (t) => {
  const memberUrls = cluster.members.map(({ clientUrl }) => clientUrl);
  await openAt((await startProxy(t, { kind: "reverse proxy", memberUrls })).url);
  const offering = shared.page.locator(".members tbody tr", { has: shared.button("Defragment …") });
  const text = (await offering.textContent())!;
  const serving = cluster.members.find(({ name }) => text.startsWith(name))!;
  await serving.kill();
  await offering.filter({ hasNotText: serving.name }).getByRole("button", { name: "Defragment …" }).click();
  await shared.button("Defragment").click();
  await shared.notice("Done: Defragment").waitFor();
});

test("a stopped proxy shows no response without a click", async (t) => {
  const memberUrls = cluster.members.map(({ clientUrl }) => clientUrl);
  const proxy = await startProxy(t, { kind: "reverse proxy", memberUrls });
  await shared.open("/cluster");
  const badges = shared.page.getByRole("region", { name: "Proxies" }).locator(".badge");
  const connected = badges.filter({ hasText: "connected" }).first();
  await connected.waitFor();
  await proxy.process.stop();
  // Members wait 10 s for a proxy, and the page polls as often.
  await connected.waitFor({ state: "detached", timeout: 90_000 });
  await badges.filter({ hasText: "no response" }).first().waitFor();
  assert.deepEqual(shared.pageErrors, []);
});

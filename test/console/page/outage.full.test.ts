// Goal: no view shows old data as current while the cluster fails, and each recovers by itself at a modest rate.
import assert from "node:assert/strict";
import { test } from "node:test";
import { Cluster } from "../../support/cluster/cluster.ts";
import { usePage } from "./page-test.ts";
import { putAll } from "./served-page.ts";

let cluster: Cluster;
const shared = usePage({
  start: async () => {
    cluster = await Cluster.start({ members: ["one", "two", "three"].map((name) => ({ kind: "appliance", name })) });
    const endpoint = cluster.members.map(({ clientUrl }) => clientUrl).join(",");
    return { endpoint, stop: () => cluster.dispose() };
  },
});

const banner = () => shared.page.locator(".connection");
const findings = () => shared.page.getByRole("region", { name: "Findings" });

async function startAll(): Promise<void> {
  for (const member of cluster.members) if (!member.isRunning) member.start();
  await cluster.ready();
}

/** Checks the rate of the page's next requests. A busy machine can only lower it. */
async function expectModestRate(): Promise<void> {
  const count = 10;
  const { page } = shared;
  const sentMs = await page.evaluate(async (count) => {
    const { promise, resolve } = Promise.withResolvers<number[]>();
    const times: number[] = [];
    const note = () => times.push(performance.now()) === count && resolve(times);
    const scope = globalThis as unknown as Record<string, () => unknown>;
    for (const name of ["fetch", "WebSocket"]) {
      scope[name] = new Proxy(scope[name]!, {
        apply: (target, self, args) => [note(), Reflect.apply(target, self, args)][1],
        construct: (target, args) => [note(), Reflect.construct(target, args)][1],
      });
    }
    return promise;
  }, count);
  assert.ok(sentMs[count - 1]! - sentMs[0]! >= (count - 1) * 500, sentMs.join());
}

test("a killed follower appears in the table and in the findings without a click, and an idle page is modest", async () => {
  const { page } = shared;
  await shared.open("/cluster");
  await findings()
    .getByText(/checks? passed/)
    .waitFor();
  await expectModestRate();
  const [follower] = await cluster.followers();
  await follower!.kill();
  await page.getByRole("row", { name: follower!.name }).locator(".badge", { hasText: "no response" }).waitFor();
  await findings().locator(".note.bad", { hasText: follower!.name }).waitFor();
  assert.equal(await banner().textContent(), "");
  await startAll();
});

test("the finding of a lost quorum goes when the members are back", async () => {
  for (const member of cluster.members.slice(1)) await member.kill();
  await shared.open("/cluster");
  await banner().getByText("has no leader").waitFor();
  await findings().getByText("cluster recover").waitFor();
  await startAll();
  await findings().getByText("cluster recover").waitFor({ state: "detached" });
  await shared.page.locator(".health .badge", { hasText: /^healthy$/ }).waitFor();
});

test("without any member, no row claims a leader, and the banner is steady", async () => {
  const { page } = shared;
  await shared.open("/cluster");
  const leader = page.locator(".members .badge", { hasText: "leader" });
  await leader.waitFor();
  for (const member of cluster.members) await member.kill();
  await page.locator(".members .badge", { hasText: "no response" }).nth(2).waitFor();
  await page.getByText("Out of date:").first().waitFor();
  await banner().getByText("The cluster does not respond").waitFor();
  await banner().evaluate((element) => {
    const { MutationObserver } = element.ownerDocument.defaultView!;
    new MutationObserver(() => element.setAttribute("data-changed", "")).observe(element, { childList: true });
  });
  await expectModestRate();
  assert.deepEqual([await banner().getAttribute("data-changed"), await leader.count()], [null, 0]);
  await startAll();
  await leader.waitFor();
  await banner().locator("p").waitFor({ state: "detached" });
});

test("the keys are marked as out of date during an outage, and follow changes afterwards", async () => {
  const { page } = shared;
  await putAll(cluster.members[0]!.endpoint, [["/app/mode", "before"]]);
  await shared.open("/keys/key/%2Fapp%2Fmode");
  await page.locator(".cm-content", { hasText: "before" }).waitFor();
  await shared.item("mode").waitFor();
  for (const member of cluster.members) await member.kill();
  await banner().getByText("The cluster does not respond").waitFor();
  for (const part of [".side", ".pane"]) await page.locator(part).getByText("Out of date:").waitFor();
  await startAll();
  await putAll(cluster.members[0]!.endpoint, [
    ["/app/mode", "after"],
    ["/app/new", ""],
  ]);
  await page.locator(".cm-content", { hasText: "after" }).waitFor();
  await shared.item("new").waitFor();
  assert.equal(await page.getByText("Out of date:").count(), 0);
});

test("the changes view says that it is not connected, and misses nothing", async () => {
  const { page } = shared;
  await shared.open("/changes");
  await page.getByText("Watching:").waitFor();
  for (const member of cluster.members) await member.kill();
  await banner().getByText("The cluster does not respond").waitFor();
  await page.getByText("Not connected.").waitFor();
  await expectModestRate();
  await startAll();
  await putAll(cluster.members[0]!.endpoint, [["/meanwhile", ""]]);
  await page.getByRole("row", { name: "/meanwhile" }).waitFor();
  await page.getByText("Watching:").waitFor();
  assert.deepEqual(shared.pageErrors, []);
});

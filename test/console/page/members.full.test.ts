// Goal: operators of a cluster see which member leads, which is unreachable, and move the leader and promote learners
// from the page.
import { test } from "node:test";
import { Cluster } from "../../support/cluster/cluster.ts";
import { usePage } from "./page-test.ts";

let cluster: Cluster;
const shared = usePage({
  start: async () => {
    cluster = await Cluster.start({
      members: [
        { kind: "appliance", name: "one" },
        { kind: "appliance", name: "two" },
      ],
    });
    const endpoint = cluster.members.map(({ clientUrl }) => clientUrl).join(",");
    return { endpoint, stop: () => cluster.dispose() };
  },
});

function rowOf(name: string) {
  return shared.page.getByRole("row").filter({ has: shared.page.getByRole("rowheader", { name }) });
}

test("the leader moves to another member", async () => {
  const [follower] = await cluster.followers();
  const row = rowOf(follower!.name);
  await shared.open("/cluster");
  await row.getByRole("button", { name: "Make leader …" }).click();
  await shared.page.getByText(/ move-leader [0-9a-f]+$/).waitFor();
  await shared.button("Make leader").click();
  await row.getByText("leader", { exact: true }).waitFor();
});

test("a learner is promoted, and an unreachable member is shown as such", async () => {
  const learner = await cluster.add({ kind: "appliance", name: "three" }, { learner: true });
  await cluster.hasCaughtUp(learner);
  await shared.open("/cluster");
  const row = rowOf("three");
  await row.getByText("learner", { exact: true }).waitFor();
  await row.getByRole("button", { name: "Promote …" }).click();
  await shared.button("Promote").click();
  await row.getByText("follower", { exact: true }).waitFor();
  await learner.kill();
  await row.locator(".badge", { hasText: "no response" }).waitFor();
});

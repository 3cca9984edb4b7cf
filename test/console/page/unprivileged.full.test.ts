// Goal: a user without the role root sees the cluster, and no button that would be denied.
import assert from "node:assert/strict";
import { test } from "node:test";
import { addUsers, logIn } from "./accounts.ts";
import { usePage } from "./page-test.ts";
import { callApi, startMember } from "./served-page.ts";

const shared = usePage({
  start: () => startMember(["--console"]),
  prepare: async (member) => {
    await addUsers(member);
    const root = { name: "root", password: "secret" };
    const { token } = await callApi<{ token: string }>(member.endpoint, "auth/authenticate", root);
    await callApi(member.endpoint, "maintenance/alarm", { action: "ACTIVATE", alarm: "NOSPACE" }, token);
  },
});

for (const host of ["etcdctl", "the member"]) {
  test(`in the console of ${host}, only root is offered actions`, async () => {
    const { page } = shared;
    const actions = page.getByRole("main").getByRole("button", { name: "…" });
    await page.goto(`${host === "etcdctl" ? shared.served.url : `http://${shared.member.endpoint}/console/`}#/cluster`);
    await logIn(page, "reader");
    await page.getByText("Changes to the cluster need the role root.").waitFor();
    await page.getByText("Alarm NOSPACE on the cluster").waitFor();
    await page.getByText("The backups were not checked").waitFor();
    await page.getByRole("region", { name: "Backups" }).getByText("needs the role root").waitFor();
    assert.deepEqual(await actions.allTextContents(), []);
    await shared.button("Log out").click();
    await logIn(page, "root");
    await shared.button("Defragment …").waitFor();
    assert.deepEqual(await actions.allTextContents(), ["Compact …", "Add member …", "Disarm …", "Defragment …"]);
    assert.deepEqual(shared.pageErrors, []);
  });
}

// Goal: a login can be cancelled and taken up again, and nothing of one user is left for the next.
import assert from "node:assert/strict";
import { beforeEach, test } from "node:test";
import { addUsers, logIn } from "./accounts.ts";
import { usePage } from "./page-test.ts";
import { callApi } from "./served-page.ts";

const shared = usePage({ prepare: addUsers });
const key = "/keys/key/%2Fteam%2Fa";
const editor = () => shared.page.locator(".cm-content");

// A new tab has no login.
beforeEach(async () => {
  await shared.page?.close();
  if (shared.browser !== undefined) await shared.openPage();
});

async function draftAsRoot(): Promise<void> {
  await shared.open(key);
  await logIn(shared.page, "root");
  await shared.button("Edit").click();
  await editor().fill("draft of root");
}

async function expectNoDraft(): Promise<void> {
  await shared.page.locator(".user", { hasText: "reader" }).waitFor();
  await shared.item("/team/").click();
  await shared.item("a").click();
  await editor().waitFor();
  assert.equal(await editor().textContent(), "1");
}

/** A change of the password ends the user's tokens. */
async function expireTokensOfRoot(): Promise<void> {
  const { endpoint } = shared.member;
  const root = { name: "root", password: "secret" };
  const { token } = await callApi<{ token: string }>(endpoint, "auth/authenticate", root);
  await callApi(endpoint, "auth/user/changepw", root, token);
}

test("after a cancelled login, every view offers one, and none opens the dialog by itself", async () => {
  const { page } = shared;
  await shared.open("/keys");
  await shared.button("Cancel").click();
  for (const view of ["Leases and locks", "Users", "Cluster", "Changes", "Keys"]) {
    await page.getByRole("link", { name: view, exact: true }).click();
    await page.getByText("This requires a login.").first().waitFor();
    assert.equal(await page.getByText("user name is empty").count(), 0);
    assert.equal(await page.getByRole("dialog").count(), 0);
  }
  await shared.button("Log in").click();
  await logIn(page, "root");
  await shared.item("/secret").waitFor();
});

test("logging out asks before it discards a draft, which the next user does not get", async () => {
  await draftAsRoot();
  await shared.button("Log out").click();
  await shared.button("Cancel").click();
  assert.equal(await editor().textContent(), "draft of root");
  await shared.button("Log out").click();
  await shared.button("Discard and log out").click();
  await logIn(shared.page, "reader");
  await expectNoDraft();
});

test("a draft survives an expired token, unless another user logs in", async () => {
  await draftAsRoot();
  await expireTokensOfRoot();
  await logIn(shared.page, "root");
  await shared.page.getByRole("dialog").waitFor({ state: "detached" });
  assert.equal(await editor().textContent(), "draft of root");
  await expireTokensOfRoot();
  await logIn(shared.page, "reader");
  await expectNoDraft();
  assert.deepEqual(shared.pageErrors, []);
});

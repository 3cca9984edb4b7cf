// Goal: with authentication enabled, users log in, see what they have access to, and learn why the rest is denied.
import assert from "node:assert/strict";
import { test } from "node:test";
import { runCommand } from "../../support/command.ts";
import { ownCommand } from "../../support/own-command.ts";
import { addUsers, logIn } from "./accounts.ts";
import { usePage } from "./page-test.ts";
import { callApi, toBase64 } from "./served-page.ts";

const shared = usePage({ prepare: addUsers });

test("a reader logs in, sees only permitted keys, and is offered no change", async () => {
  const { page } = shared;
  await shared.open("/keys");
  await logIn(shared.page, "reader", "wrong");
  await page.getByText("Request failed: authentication failed").waitFor();
  await logIn(shared.page, "reader");
  await page.getByText("You have read access to these keys:").waitFor();
  await shared.item("/team/").click();
  await shared.item("a").click();
  assert.equal(await page.getByRole("treeitem", { name: "/secret" }).count(), 0);
  await page.locator(".cm-content", { hasText: "1" }).waitFor();
  for (const name of ["New key", "Edit", "Copy …", "Rename …", "Delete …"]) {
    await shared.button(name).waitFor({ state: "detached" });
  }
});

test("a user is offered the changes that the roles allow, and keeps a draft that is then denied", async () => {
  const { page, member } = shared;
  const root = { name: "root", password: "secret" };
  const { token } = await callApi<{ token: string }>(member.endpoint, "auth/authenticate", root);
  const key = toBase64("/team/a");
  await callApi(member.endpoint, "auth/role/grant", { name: "team", perm: { permType: "WRITE", key } }, token);
  await shared.open("/keys/prefix/%2Fteam%2F");
  await shared.button("Import …").waitFor();
  await shared.button("Delete …").waitFor({ state: "detached" });
  await shared.open("/keys/key/%2Fteam%2Fa");
  await shared.button("Edit").click();
  await page.locator(".cm-content").fill("changed");
  await callApi(member.endpoint, "auth/role/revoke", { role: "team", key }, token);
  await shared.button("Review change").click();
  await shared.button("Save").click();
  await page.getByText("Permission denied.").waitFor();
  await shared.button("Back to editor").click();
  await page.locator(".cm-content", { hasText: "changed" }).waitFor();
  await shared.button("Discard").click();
});

test("a reader finds the keys that begin with a prefix of their own", async () => {
  await shared.open("/keys");
  await shared.page.getByLabel("Find keys").fill("/te");
  await shared.item("/team/b/c").waitFor();
  await shared.page.getByText("Only the keys that you may read are searched.").waitFor();
});

test("a reader sees only their own account", async () => {
  const { page } = shared;
  await shared.open("/access");
  await page.getByText("You can view only your own account and roles.").waitFor();
  await page.getByText("Changing them requires the root role.").waitFor();
  assert.equal(await shared.button("New user …").count(), 0);
  await page.getByLabel("Key", { exact: true }).fill("/secret");
  await page.getByText("Denied: none of the user's roles grants this permission.").waitFor();
});

test("root checks a user's permissions and sees the reason", async () => {
  const { page } = shared;
  await shared.open("/access");
  await shared.button("Log out").click();
  await logIn(shared.page, "root");
  await page.getByRole("row", { name: "reader team" }).waitFor();
  await page.getByRole("combobox", { name: "User" }).fill("reader");
  await page.getByLabel("Key", { exact: true }).fill("/team/a");
  await page.getByText("role team grants read /team/…").waitFor();
  await page.getByRole("radio", { name: "keys with prefix" }).check();
  await page.getByLabel("Prefix", { exact: true }).fill("/t");
  await page.getByText("Denied: no role grants access starting at /t.").waitFor();
  await page.getByLabel("Prefix", { exact: true }).fill("\\");
  await page.getByText("Invalid escape sequence").waitFor();
  await page.getByLabel("Prefix", { exact: true }).fill("/t");
  await page.getByRole("radio", { name: "write" }).check();
  await page.getByText("Denied: none of the user's roles grants this permission.").waitFor();
});

/** The row of a user or role. */
function rowOf(name: string) {
  const { page } = shared;
  const head = page.getByRole("rowheader", { name, exact: true });
  return page.getByRole("row").filter({ has: head });
}

/** Opens a row's action, checks the displayed command, and confirms. */
async function change(name: string, label: string | RegExp, [confirm, command]: [string, RegExp]) {
  await rowOf(name).getByRole("button", { name: label }).click();
  await confirmChange(confirm, command);
}

async function confirmChange(confirm: string, command: RegExp): Promise<void> {
  const { page } = shared;
  // The login dialog may open immediately after this one.
  const dialog = page.getByRole("dialog").filter({ has: page.locator(".command") });
  assert.match((await dialog.locator(".command code").textContent())!, command);
  await dialog.getByRole("button", { name: confirm, exact: true }).click();
  await dialog.waitFor({ state: "detached" });
}

async function typePassword(password: string): Promise<void> {
  const { page } = shared;
  await page.getByLabel("New password").fill(password);
  await page.getByLabel("Confirm password").fill(`${password}x`);
  await page.getByText("The passwords do not match").waitFor();
  await page.getByLabel("Confirm password").fill(password);
}

test("by keyboard alone, root creates a role and grants it a permission", async () => {
  const { page } = shared;
  const { keyboard } = page;
  await shared.button("New role …").press("Enter");
  await page.locator("dialog input:focus").waitFor();
  await keyboard.type("ops");
  await keyboard.press("Enter");
  await rowOf("ops").waitFor();
  await rowOf("ops").getByRole("button", { name: "Grant permission …" }).press("Enter");
  await page.locator("dialog select:focus").waitFor();
  await keyboard.type("read and write");
  await keyboard.press("Tab");
  await keyboard.press("Tab");
  await keyboard.type("/ops/");
  await keyboard.press("Enter");
  await rowOf("ops").getByText("read and write /ops/…").waitFor();
});

test("root creates a user, who may then do what the role allows", async () => {
  const { page, member } = shared;
  const logInAs = (password: string) =>
    callApi<{ token: string }>(member.endpoint, "auth/authenticate", { name: "ann", password });
  await shared.button("New user …").click();
  await page.getByRole("dialog").getByLabel("Name").fill("ann");
  await typePassword("first");
  await confirmChange("Create", / --user=root user add ann$/);
  await change("ann", "Grant role …", ["Grant", / user grant-role ann ops$/]);
  const { token } = await logInAs("first");
  await callApi(member.endpoint, "kv/put", { key: toBase64("/ops/a") }, token);
  await rowOf("ann").getByRole("button", { name: "Set password …" }).click();
  await typePassword("second");
  await confirmChange("Set password", / user passwd ann$/);
  await logInAs("second");
  await change("ops", /^Revoke/, ["Revoke", / role revoke-permission --prefix ops \/ops\/$/]);
  await rowOf("ops").getByText("/ops/").waitFor({ state: "detached" });
  await change("ann", /^Revoke/, ["Revoke", / user revoke-role ann ops$/]);
  await rowOf("ann").getByText("no roles").waitFor();
  await change("ann", "Delete …", ["Delete", / user delete ann$/]);
  await change("ops", "Delete …", ["Delete", / role delete ops$/]);
  await rowOf("ops").waitFor({ state: "detached" });
});

test("root cannot be deleted while authentication is enabled, and a revoked role takes effect", async () => {
  const { page, member } = shared;
  const dialog = page.getByRole("dialog");
  await rowOf("root").getByRole("button", { name: "Delete …" }).first().click();
  await dialog.getByText("Disable authentication first.").waitFor();
  assert.ok(await dialog.getByRole("button", { name: "Delete", exact: true }).isDisabled());
  await page.keyboard.press("Escape");
  // Revoke the role of a user whose page is open.
  const login = { name: "root", password: "secret" };
  const { token } = await callApi<{ token: string }>(member.endpoint, "auth/authenticate", login);
  const asRoot = (path: string, request: object) => callApi(member.endpoint, path, request, token);
  await asRoot("auth/user/grant", { user: "reader", role: "root" });
  await shared.button("Log out").click();
  await logIn(shared.page, "reader");
  await shared.button("New role …").waitFor();
  await asRoot("auth/user/revoke", { name: "reader", role: "root" });
  await shared.button("New role …").click();
  await dialog.getByLabel("Name").fill("mine");
  await dialog.getByRole("button", { name: "Create" }).click();
  await dialog.getByText("Permission denied.").waitFor();
  await page.keyboard.press("Escape");
  await shared.button("Log out").click();
  await logIn(shared.page, "root");
});

test("authentication is disabled, and enabled again with a new user root", async () => {
  const { page } = shared;
  await shared.button("Disable …").click();
  await confirmChange("Disable", / auth disable$/);
  await page.getByText("Authentication is disabled").waitFor();
  await rowOf("root").getByRole("button", { name: "Delete …" }).first().click();
  await confirmChange("Delete", / user delete root$/);
  await shared.button("Enable …").click();
  await typePassword("new");
  await confirmChange("Enable", / user add root\n.* user grant-role root root\n.* auth enable$/);
  await logIn(shared.page, "root", "new");
  await page.getByText("Authentication is enabled").waitFor();
  assert.deepEqual(shared.pageErrors, []);
});

test("the displayed commands have the described effect", async () => {
  const { page } = shared;
  const [program, ...first] = ownCommand("etcdctl");
  await rowOf("team").getByRole("button", { name: "Grant permission …" }).click();
  const dialog = page.getByRole("dialog");
  const granted: readonly (readonly [keys: string, fields: readonly string[], shown: string])[] = [
    ["single key", ["it's"], "write it's"],
    ["keys with prefix", ["-x"], "write -x…"],
    ["key range", ["b", "d e"], "write b up to d e"],
    ["key range", ["q", ""], "write q and all later keys"],
    ["all keys", [], "write all keys"],
  ];
  await dialog.getByLabel("Access").selectOption("write");
  for (const [keys, fields] of granted) {
    await dialog.getByLabel("Keys").selectOption(keys);
    for (const [at, text] of fields.entries()) await dialog.getByRole("textbox").nth(at).fill(text);
    const command = (await dialog.locator(".command code").textContent())!;
    const script = `etcdctl() { "$@"; }; ${command.replace("etcdctl", 'etcdctl "$@"')}`;
    const env = { ...process.env, ETCDCTL_PASSWORD: "new" };
    const { exit, stderr } = await runCommand("sh", ["-c", script, "sh", program, ...first], { env });
    assert.equal(exit, 0, `${command}: ${stderr}`);
  }
  await page.keyboard.press("Escape");
  for (const [, , shown] of granted) await rowOf("team").getByText(shown).waitFor();
});

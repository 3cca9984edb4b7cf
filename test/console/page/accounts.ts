// A cluster with the users root and reader, who may read /team/.
import type { Page } from "playwright-core";
import { callApi, putAll, toBase64 } from "./served-page.ts";

export async function addUsers({ endpoint }: { readonly endpoint: string }): Promise<void> {
  await putAll(endpoint, [
    ["/team/a", "1"],
    ["/team/b/c", "2"],
    ["/secret", "3"],
  ]);
  for (const role of ["root", "team"]) await callApi(endpoint, "auth/role/add", { name: role });
  await callApi(endpoint, "auth/role/grant", {
    name: "team",
    perm: { permType: "READ", key: toBase64("/team/"), range_end: toBase64("/team0") },
  });
  for (const [name, role] of [
    ["root", "root"],
    ["reader", "team"],
  ]) {
    await callApi(endpoint, "auth/user/add", { name, password: "secret" });
    await callApi(endpoint, "auth/user/grant", { user: name, role });
  }
  await callApi(endpoint, "auth/enable", {});
}

export async function logIn(page: Page, name: string, password = "secret"): Promise<void> {
  const dialog = page.getByRole("dialog", { name: "Log in" });
  await dialog.getByLabel("Name").fill(name);
  await dialog.getByLabel("Password").fill(password);
  await dialog.getByRole("button", { name: "Log in" }).click();
}

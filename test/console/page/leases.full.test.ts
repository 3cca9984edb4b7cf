// Goal: the leases view follows the cluster by itself, and finds every lock however many leases there are.
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { test } from "node:test";
import { killAndWait } from "../../support/child-process.ts";
import { ownCommand } from "../../support/own-command.ts";
import { usePage } from "./page-test.ts";
import { callApi, toBase64 } from "./served-page.ts";

const shared = usePage();

async function leased(key: string, value: string, lease: object = { TTL: 3000 }): Promise<string> {
  const { endpoint } = shared.member;
  const { ID } = await callApi<{ ID: string }>(endpoint, "lease/grant", lease);
  const hex = BigInt(ID).toString(16);
  await callApi(endpoint, "kv/put", { key: toBase64(key.replace("LEASE", hex)), value: toBase64(value), lease: ID });
  return hex;
}

test("leases show their attached keys; locks and elections show the holder and waiters", async () => {
  const { page } = shared;
  const holder = await leased("/locks/job/LEASE", "host-1");
  const waiting = await leased("/locks/job/LEASE", "host-2");
  const alive = await leased("/alive/host-3", "here");
  await shared.open("/leases");
  const lock = page.getByRole("region", { name: "/locks/job/" });
  await lock.getByText(holder).waitFor();
  const text = (await lock.textContent()) ?? "";
  assert.ok(text.indexOf(holder) < text.indexOf("Waiting"), text);
  assert.ok(text.indexOf(waiting) > text.indexOf("Waiting"), text);
  const row = page.getByRole("row", { name: alive });
  assert.match((await row.textContent()) ?? "", /(49|50) min.*\/alive\/host-3/);
  await row.getByRole("button", { name: "Revoke …" }).click();
  await page.getByText(`lease revoke ${alive}`).waitFor();
  await shared.button("Revoke").click();
  await shared.notice("Done: Revoke lease").waitFor();
  await row.waitFor({ state: "detached" });
});

test("the TTLs of renewed leases rise again, and a lock passes to its next holder, without a click", async (t) => {
  const { page, member } = shared;
  const [program, ...first] = ownCommand("etcdctl");
  for (let n = 0; n < 3; n++) {
    const child = spawn(program, [...first, `--endpoints=${member.endpoint}`, "lock", "--ttl=15", "L"], {
      stdio: "ignore",
    });
    t.after(() => killAndWait(child, "SIGKILL"));
  }
  await shared.open("/leases");
  const candidates = page.getByRole("region", { name: "L/", exact: true }).getByRole("link");
  await candidates.nth(2).waitFor();
  const [holder, next] = await candidates.allTextContents();
  const timeLeft = page.getByRole("row", { name: holder! }).getByRole("cell").nth(1);
  for (let lastSeconds = Number.POSITIVE_INFINITY; ;) {
    const shown = (await timeLeft.textContent())!;
    if (Number.parseInt(shown, 10) > lastSeconds) break;
    lastSeconds = Number.parseInt(shown, 10);
    await timeLeft.filter({ hasNotText: shown }).waitFor();
  }
  await callApi(member.endpoint, "lease/revoke", { ID: String(BigInt(`0x${holder}`)) });
  await candidates.first().getByText(next!).waitFor();
});

test("a lock is found although its lease is not among those shown", async () => {
  const { page, member } = shared;
  for (let n = 1; n <= 250; n++) await callApi(member.endpoint, "lease/grant", { ID: n, TTL: 600 });
  const holder = await leased("/last/LEASE", "", { ID: "9000000000000000000", TTL: 3000 });
  await shared.open("/leases");
  await page.getByRole("region", { name: "/last/" }).getByText(holder).waitFor();
  await page.getByText(/^200 of 2\d\d are shown/).waitFor();
  assert.equal(await page.getByRole("row", { name: holder }).count(), 0);
  await shared.button("Show more").click();
  await page.getByRole("row", { name: holder }).waitFor();
  assert.deepEqual(shared.pageErrors, []);
});

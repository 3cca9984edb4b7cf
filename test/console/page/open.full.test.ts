// The ways into `etcdctl console` in a browser: the URL of `--open`, and the password form.
import assert from "node:assert/strict";
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { freeAddress } from "../../support/addresses.ts";
import { eventually } from "../../support/cluster/eventually.ts";
import { skipOutsideCi } from "../../support/skip.ts";
import { temporaryDirectory } from "../../support/temporary-directory.ts";
import { startConsole } from "../backend/console-program.ts";
import { missingBrowser, startBrowser } from "./browser.ts";

test("a browser that opens the private file is logged in", async (t) => {
  if (missingBrowser !== undefined) return skipOutsideCi(t, missingBrowser);
  const directory = await temporaryDirectory(t);
  const opened = join(directory, "opened");
  await writeFile(join(directory, "xdg-open"), `#!/bin/sh\necho "$1" >${opened}\n`, { mode: 0o755 });
  const { page, interrupt } = await startConsole(
    ["--endpoints", await freeAddress(), "--audit-log", join(directory, "audit"), "--open"],
    { env: { PATH: `${directory}:${process.env.PATH}` } },
  );
  t.after(interrupt);
  const link = await eventually("xdg-open is called", async () => (await readFile(opened, "utf8")).trim() || undefined);
  assert.doesNotMatch(link, /password/);
  const { context, stop } = await startBrowser();
  t.after(stop);
  const tab = await context.newPage();
  const loaded = tab.waitForResponse(new URL("api/host", page.url).href);
  await tab.goto(link, { waitUntil: "commit" });
  assert.notEqual((await loaded).status(), 401);
  assert.equal(tab.url(), new URL("./", page.url).href);
  assert.deepEqual(await context.cookies(), []);
});

test("a browser without a session gets the form, and then its other tabs are logged in too", async (t) => {
  if (missingBrowser !== undefined) return skipOutsideCi(t, missingBrowser);
  const file = join(await temporaryDirectory(t), "password");
  await writeFile(file, "correct horse\n");
  const args = ["--endpoints", await freeAddress(), "--password-file", file, "--host-names", "console.test"];
  const { page, interrupt } = await startConsole(args);
  t.after(interrupt);
  const { context, stop } = await startBrowser({ testHost: "127.0.0.1" });
  t.after(stop);
  // Browsers send fewer headers to a name over plain HTTP than to localhost.
  const url = Object.assign(new URL(page.url), { hostname: "console.test" }).href;
  const [first, second] = [await context.newPage(), await context.newPage()];
  await first.goto(url);
  await first.getByLabel("Password").fill("correct horse");
  const entered = first.waitForResponse(`${url}api/host`);
  await first.getByRole("button").click();
  assert.notEqual((await entered).status(), 401);
  const loaded = second.waitForResponse(`${url}api/host`);
  await second.goto(url);
  assert.notEqual((await loaded).status(), 401);
});

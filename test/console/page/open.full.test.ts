// The URL that `etcdctl console --open` passes to a browser leads to the page, without the password form.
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
  const loaded = tab.waitForResponse(new URL("./", page.url).href);
  await tab.goto(link, { waitUntil: "commit" });
  assert.equal((await loaded).status(), 200);
});

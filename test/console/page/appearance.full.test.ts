// Goal: every view can be used with a screen reader, in both languages and themes, and the page is at most 300 kB.
import assert from "node:assert/strict";
import { mkdtemp, readdir, readFile, rm } from "node:fs/promises";
import { createRequire } from "node:module";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { gzipSync } from "node:zlib";
import { bundleConsolePage } from "../../../scripts/build/console-page.ts";
import { usePage } from "./page-test.ts";
import { putAll, startMember } from "./served-page.ts";

const gzippedBytesMax = 300_000;

const shared = usePage({
  start: () => startMember(["--console=true"]),
  prepare: ({ endpoint }) =>
    putAll(endpoint, [
      ["/app/mode", "live"],
      ["/app/limits.json", '{"cpu":2}'],
    ]),
});

interface Violation {
  readonly id: string;
  readonly nodes: readonly { readonly html: string; readonly failureSummary: string }[];
}

const axe = createRequire(import.meta.url).resolve("axe-core/axe.min.js");

async function findViolations(): Promise<readonly string[]> {
  const { page } = shared;
  // Injected through DevTools: the page's CSP blocks other scripts.
  await page.evaluate(await readFile(axe, "utf8"));
  const { violations } = await page.evaluate<{ violations: readonly Violation[] }>(
    "axe.run({ runOnly: ['wcag2a', 'wcag2aa', 'wcag21a', 'wcag21aa', 'best-practice'] })",
  );
  return violations.flatMap(({ id, nodes }) =>
    nodes.map(({ html, failureSummary }) => `${id}: ${html.slice(0, 200)} ${failureSummary}`),
  );
}

const addresses = [
  "/keys",
  "/keys/key/%2Fapp%2Fmode",
  "/keys/prefix/%2Fapp%2F",
  "/changes",
  "/leases",
  "/access",
  "/cluster",
];

for (const theme of ["light", "dark"] as const) {
  test(`no view has accessibility violations in the ${theme} theme`, async () => {
    const { page } = shared;
    const found: string[] = [];
    await page.emulateMedia({ colorScheme: theme });
    for (const address of addresses) {
      await shared.open(address);
      await page.locator("main h1, main h2").first().waitFor();
      await page.getByText("Loading …").first().waitFor({ state: "detached" });
      found.push(...(await findViolations()).map((violation) => `${address}: ${violation}`));
    }
    assert.deepEqual(found, []);
  });
}

test("the page switches to Chinese and remembers the choice", async () => {
  const { page } = shared;
  await shared.open("/keys/key/%2Fapp%2Fmode");
  await page.getByLabel("Language").selectOption("zh");
  await page.getByRole("link", { name: "集群" }).waitFor();
  await shared.open("/keys/key/%2Fapp%2Fmode");
  await shared.button("编辑").waitFor();
  assert.equal(await page.locator("html").getAttribute("lang"), "zh-Hans");
  await page.getByLabel("Language").selectOption("en");
});

test("on a narrow screen the key pane replaces the tree, and a link leads back", async () => {
  const { page } = shared;
  await page.setViewportSize({ width: 390, height: 800 });
  await shared.open("/keys/key/%2Fapp%2Fmode");
  await page.getByRole("heading", { name: "/app/mode" }).waitFor();
  assert.equal(await page.getByRole("tree").isVisible(), false);
  const overhang = "document.documentElement.scrollWidth - document.documentElement.clientWidth";
  assert.equal(await page.evaluate(overhang), 0);
  await page.getByRole("link", { name: "← All keys" }).click();
  await page.getByRole("tree").waitFor();
  assert.deepEqual(shared.pageErrors, []);
});

test("at a phone's or a tablet's width every tab is shown in full, and the cluster view fits", async () => {
  const { page } = shared;
  for (const width of [320, 390, 800, 1_000]) {
    await page.setViewportSize({ width, height: 800 });
    await shared.open("/cluster");
    await page.getByText("No alarms.").waitFor();
    for (const selector of [".top nav", "main", "html"]) {
      const overhang = await page.locator(selector).evaluate((element) => element.scrollWidth - element.clientWidth);
      assert.equal(overhang, 0, `${selector} at ${width}`);
    }
  }
});

test("a member serves the same page, with live updates", async () => {
  const { page, member } = shared;
  await page.setViewportSize({ width: 1280, height: 800 });
  await page.goto(`http://${member.endpoint}/console/#/keys/key/%2Fapp%2Fmode`);
  await page.locator(".cm-line", { hasText: "live" }).waitFor();
  await putAll(member.endpoint, [["/app/mode", "changed"]]);
  await page.locator(".cm-line", { hasText: "changed" }).waitFor();
  await page.getByRole("link", { name: "Cluster" }).click();
  await page.getByText("only one member: if it fails, the cluster is unavailable").waitFor();
  assert.deepEqual(shared.pageErrors, []);
});

test("the whole page is at most 300 kB when gzipped", async () => {
  const directory = await mkdtemp(join(tmpdir(), "console-size-"));
  try {
    await bundleConsolePage(directory);
    let bytes = 0;
    for (const name of await readdir(directory)) {
      bytes += gzipSync(await readFile(join(directory, name))).length;
    }
    assert.ok(bytes <= gzippedBytesMax, `${bytes} bytes`);
  } finally {
    await rm(directory, { recursive: true });
  }
});

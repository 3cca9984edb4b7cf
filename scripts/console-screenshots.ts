// `node scripts/console-screenshots.ts` takes the screenshots of the console in docs/images, with the data of a small
// shop. Needs Debian's chromium.
import { mkdir, stat } from "node:fs/promises";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import type { Page } from "playwright-core";
import { applianceVersion, proxyField } from "../src/platform/base/index.ts";
import { startBrowser } from "../test/console/page/browser.ts";
import { callApi, putAll, ServedPage, toBase64 } from "../test/console/page/served-page.ts";
import { Cluster } from "../test/support/cluster/cluster.ts";

const directory = process.argv[2] ?? fileURLToPath(new URL("../docs/images", import.meta.url));
const bytesMax = 150_000;
const size = { width: 1200, height: 680 };
/** How long the charts fill. */
const chartMs = 62_000;

const limits = (cpu: number) => JSON.stringify({ cpu, memory: "4Gi", burst: { cpu: 8, seconds: 30 } });

const entries: readonly (readonly [string, string])[] = [
  ["/config/checkout/limits.json", limits(2)],
  ["/config/checkout/currency", "EUR"],
  ["/config/search/limits.json", limits(4)],
  ["/config/search/synonyms.yaml", "shoe:\n  - sneaker\n  - boot\ncoat:\n  - parka\n"],
  ["/config/mode", "live"],
  ["/flags/new-basket", "false"],
  ["/flags/dark-pages", "true"],
  ["/flags/new-basket", "true"],
  ["/config/checkout/limits.json", limits(3)],
];

async function putLeased(
  endpoint: string,
  { name, value, seconds }: { name: (lease: string) => string; value: string; seconds: number },
): Promise<void> {
  const { ID } = await callApi<{ ID: string }>(endpoint, "lease/grant", { TTL: seconds });
  const key = toBase64(name(BigInt(ID).toString(16)));
  await callApi(endpoint, "kv/put", { key, value: toBase64(value), lease: ID });
}

async function fill(endpoint: string): Promise<void> {
  for (const entry of entries) await putAll(endpoint, [entry]);
  for (const [number, seconds] of [600, 540, 580].entries()) {
    const value = `10.0.1.${number + 10}:8080`;
    await putLeased(endpoint, { name: () => `/services/web/${number}`, value, seconds });
    const name = (lease: string) => `/locks/nightly-report/${lease}`;
    await putLeased(endpoint, { name, value: `worker-${number + 1}`, seconds });
  }
  await putLeased(endpoint, { name: (id) => `/election/billing/${id}`, value: "billing-2", seconds: 60 });
}

/** A proxy counts as connected only while it keeps reporting. */
async function reportProxies(): Promise<void> {
  for (const name of ["web1", "web2"]) {
    await fetch(`${endpoints[0]}/cluster`, { headers: { [proxyField]: `${name} ${applianceVersion}` } });
  }
}

const views: readonly {
  readonly file: string;
  readonly address: string;
  readonly scheme?: "dark";
  /** @default that of the window */
  readonly height?: number;
  readonly show: (page: Page) => Promise<unknown>;
}[] = [
  {
    file: "console-keys.png",
    address: "/keys/key/%2Fconfig%2Fcheckout%2Flimits.json",
    show: (page) => page.locator(".cm-line", { hasText: '"burst"' }).waitFor(),
  },
  {
    file: "console-history.png",
    address: "/keys/key/%2Fconfig%2Fcheckout%2Flimits.json",
    scheme: "dark",
    show: async (page) => {
      await page.getByRole("radio", { name: "History" }).check();
      await page.locator(".line.added").first().waitFor();
    },
  },
  { file: "console-leases.png", address: "/leases", show: (page) => page.getByText("/services/web/2").waitFor() },
  {
    file: "console-cluster.png",
    address: "/cluster",
    // What the doctor finds below depends on the machine that takes the screenshot.
    height: 1010,
    show: async (page) => {
      await page.getByText("leader", { exact: true }).waitFor();
      const beganMs = performance.now();
      for (let n = 0; performance.now() - beganMs < chartMs; n++) {
        await putAll(cluster.members[(n % 4) % 3]!.endpoint, [[`/sessions/${n % 500}`, "open"]]);
        if (n % 50 === 0) await reportProxies();
        await page.waitForTimeout(25 + 15 * Math.sin((performance.now() - beganMs) / 7_000));
      }
    },
  },
];

const names = ["etcd-1", "etcd-2", "etcd-3"];
const cluster = await Cluster.start({ members: names.map((name) => ({ kind: "appliance", name })) });
const endpoints = cluster.members.map(({ clientUrl }) => clientUrl);
const served = await ServedPage.start(endpoints.join(","));
const browser = await startBrowser(size);
try {
  await mkdir(directory, { recursive: true });
  await fill(new URL(endpoints[0]!).host);
  const page = await browser.context.newPage();
  for (const { file, address, scheme = "light", height = size.height, show } of views) {
    await page.emulateMedia({ colorScheme: scheme, reducedMotion: "reduce" });
    await page.setViewportSize({ width: size.width, height });
    await reportProxies();
    await page.goto("about:blank");
    await page.goto(`${served.url}#${address}`);
    await show(page);
    const path = join(directory, file);
    await page.screenshot({ path, clip: { x: 0, y: 0, width: size.width, height } });
    const { size: bytes } = await stat(path);
    if (bytes > bytesMax) throw new Error(`${path} has ${bytes} bytes; expected at most ${bytesMax}`);
    console.log(`${path}: ${bytes} bytes`);
  }
} finally {
  await browser.stop();
  await served.stop();
  await cluster.dispose();
}

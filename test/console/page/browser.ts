// Debian's Chromium, which loads only the test pages.
// @weight core
import { existsSync } from "node:fs";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type BrowserContext, chromium } from "playwright-core";

const program = "/usr/bin/chromium";

export const missingBrowser = existsSync(program) ? undefined : `${program} is missing`;

const quiet = [
  "--headless",
  "--disable-gpu",
  "--disable-quic",
  "--no-first-run",
  "--disable-background-networking",
  "--disable-component-update",
  "--disable-sync",
  "--no-sandbox",
];

export interface TestBrowser {
  readonly context: BrowserContext;
  readonly stop: () => Promise<void>;
}

interface BrowserOptions {
  readonly width?: number;
  readonly height?: number;
  readonly locale?: string;
  /** The address of all names that end in `.test`. */
  readonly testHost?: string;
  readonly trustsAnyCertificate?: boolean;
}

export async function startBrowser(options: BrowserOptions = {}): Promise<TestBrowser> {
  const { width = 1280, height = 800, locale = "en-US", testHost, trustsAnyCertificate = false } = options;
  const profile = await mkdtemp(join(tmpdir(), "console-browser-"));
  const context = await chromium.launchPersistentContext(profile, {
    executablePath: program,
    args: testHost === undefined ? quiet : [...quiet, `--host-resolver-rules=MAP *.test ${testHost}`],
    viewport: { width, height },
    locale,
    ignoreHTTPSErrors: trustsAnyCertificate,
  });
  return {
    context,
    stop: async () => {
      await context.close();
      await rm(profile, { recursive: true, force: true });
    },
  };
}

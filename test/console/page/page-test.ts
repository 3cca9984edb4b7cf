// The fixture of the browser tests: one member, one console and one browser for each file.
import { after, before, beforeEach, type TestContext } from "node:test";
import type { Locator, Page } from "playwright-core";
import { skipOutsideCi } from "../../support/skip.ts";
import { missingBrowser, startBrowser, type TestBrowser } from "./browser.ts";
import { ServedPage, startMember } from "./served-page.ts";

/** Machines that build other things at the same time are slow. */
const actionMs = 30_000;

/** A member or a cluster. */
interface Backing {
  /** The value for `--endpoints`. */
  readonly endpoint: string;
  stop(): Promise<void>;
}

export class PageTest {
  member!: Backing;
  served!: ServedPage;
  browser!: TestBrowser;
  page!: Page;
  /** Exceptions in the page, and dialogs that stored text has opened. */
  readonly pageErrors: string[] = [];

  /** @param address the URL fragment, after the `#` */
  async open(address: string): Promise<void> {
    await this.page.unrouteAll();
    await this.page.goto("about:blank");
    await this.page.goto(`${this.served.url}#${address}`);
  }

  item(name: string): Locator {
    return this.page.getByRole("treeitem", { name, exact: true });
  }

  button(name: string | RegExp): Locator {
    return this.page.getByRole("button", { name, exact: true });
  }

  notice(text: string | RegExp): Locator {
    return this.page.locator(".notice", { hasText: text });
  }

  async openPage(): Promise<void> {
    this.page = await this.browser.context.newPage();
    this.page.setDefaultTimeout(actionMs);
    this.page.on("pageerror", (error) => this.pageErrors.push(String(error.stack)));
    this.page.on("dialog", (dialog) => {
      // Leaving the page with an unsaved draft opens a confirmation dialog.
      if (dialog.type() !== "beforeunload") this.pageErrors.push(`dialog: ${dialog.message()}`);
      dialog.accept();
    });
  }
}

interface PageTestOptions {
  /** @default one member */
  readonly start?: () => Promise<Backing>;
  readonly consoleArgs?: readonly string[];
  /** Writes the initial data. */
  readonly prepare?: (member: Backing) => Promise<void>;
}

/** Starts everything before the tests of a file, and stops it after them. */
export function usePage(options: PageTestOptions = {}): PageTest {
  const { start = () => startMember(), consoleArgs = [], prepare } = options;
  const shared = new PageTest();
  before(async () => {
    if (missingBrowser !== undefined) return;
    [shared.member, shared.browser] = await Promise.all([start(), startBrowser()]);
    await prepare?.(shared.member);
    shared.served = await ServedPage.start(shared.member.endpoint, consoleArgs);
    await shared.openPage();
  });
  after(async () => {
    await shared.browser?.stop();
    await shared.served?.stop();
    await shared.member?.stop();
  });
  beforeEach((t) => {
    if (missingBrowser !== undefined) skipOutsideCi(t as TestContext, missingBrowser);
  });
  return shared;
}

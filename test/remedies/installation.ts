// A site with TLS, users and a proxy, and a terminal on each of its machines.
import { appendFileSync } from "node:fs";
import type { TestContext } from "node:test";
import { Site } from "../lifecycle/site.ts";
import type { Host } from "../support/hosts/host.ts";
import { Terminal } from "./terminal.ts";

export async function install(t: TestContext, options: Parameters<typeof Site.create>[1] = {}) {
  // This hook runs before that of the site, which removes the directories in which the terminals' programs write.
  const cleanUps: (() => unknown)[] = [];
  t.after(() => Promise.all(cleanUps.map((cleanUp) => cleanUp())));
  const site = await Site.create(t, options);
  const open = (host: Host, endpoint?: string) =>
    new Terminal({ after: (one) => void cleanUps.push(one) }, host, endpoint);
  const [m1, m2, m3] = site.members.map((host) => open(host)) as [Terminal, Terminal, Terminal];
  let hasFailed = false;

  /** Each row leaves the site healthy for the next one. */
  const row = (name: string, work: () => Promise<void>) =>
    t.test(name, { skip: hasFailed && "the fault of a failed row remains" }, (own) =>
      work().catch((error: unknown) => {
        hasFailed = true;
        own.diagnostic(site.logTails);
        throw error;
      }),
    );
  return { site, m1, m2, m3, open, row };
}

/** A later line takes precedence. */
export function addSettings({ host }: Terminal, ...lines: readonly string[]): void {
  appendFileSync(host.at("etcd.conf"), `${lines.join("\n")}\n`);
}

export async function findMemberId({ host }: Terminal, name: string): Promise<string> {
  return new RegExp(`^(\\w+), started, ${name},`, "m").exec(await host.ctl("member", "list"))![1]!;
}

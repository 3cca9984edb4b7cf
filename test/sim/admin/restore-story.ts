// `etcdctl restore` on each machine in turn or through SSH, beside an application that goes on writing.
import { readdirSync, utimesSync } from "node:fs";
import { join } from "node:path";
import { between, chance, pick, pickSome } from "../world/dice.ts";
import { Application } from "./application.ts";
import { awaitHealthy } from "./cluster.ts";
import type { Outcome } from "./command.ts";
import { sshFlags } from "./operator.ts";
import type { Story } from "./story.ts";

const sizes = [3, 100, 1_001];
const leases = { lives: 1n, endsAfterBackup: 2n };
const permanent = (value: string) => ({ value, lease: 0n });

export async function restore(story: Story): Promise<void> {
  const { site } = story;
  const { random, loop } = site;
  const hosts = await story.begin({ size: pick(random, [1, 3, 3]) });
  for (const host of hosts) host.hasService = true;
  story.isWriting = false;
  await loop.sleep(2_000);
  const app = new Application(story);
  const keys = Array.from({ length: pick(random, sizes) }, (_, at) => `/app/${at}`);
  await app.put(keys, permanent("old"));
  for (const lease of Object.values(leases)) {
    await app.grant(lease);
    await app.put(pickSome(random, keys, 1 + random.below(2)), { value: "leased", lease });
  }
  const file = join(site.directory, "backup.db");
  await app.saveSnapshot(file);
  // The plan shows this time, and a trace must not depend on the real one.
  utimesSync(file, 0, 0);

  const former = new Application(story);
  await former.revoke(leases.endsAfterBackup);
  await former.deletePrefix("/app/1");
  const highest = await former.put(["/app/0", "/app/new"], permanent("dropped"));
  const writer = new Application(story);
  let isOver = false;
  const writing = (async () => {
    // Without a writer, a repeat finds the restored data unchanged.
    for (let number = 0, count = pick(random, [0, 200, 200]); !isOver && number < count; number++) {
      await loop.sleep(between(random, [10, 500 + 50 * number]));
      const revision = await writer.put([`/later/${number}`], permanent("later"));
      if (revision < 2 * highest + 1_000) writer.model.delete(`/later/${number}`);
    }
  })();
  if (chance(random, 300)) {
    site.count("restore of a stopped cluster");
    for (const host of hosts) await host.stop();
  }

  const [first, ...others] = hosts;
  const args = ["restore", file, "--service", "simulated", "--wait", "10s"];
  const says = (pattern: RegExp) => (outcome: Outcome) => pattern.test(outcome.lines.at(-1)!);
  // A repeat must not drop what the restored cluster has acknowledged since an interruption.
  const isWritten = says(/has been written to since/);
  if (others.length > 0 && chance(random, 500)) {
    site.count("restore through SSH");
    // A command that is killed on the other machine breaks its connection.
    const isBroken = ({ lines }: Outcome) => lines.some((line) => line.includes("the connection has failed"));
    while ((await story.complete(first, [...args, ...sshFlags], isBroken)).exit !== 0) await loop.sleep(3_000);
  } else {
    await story.complete(first, args, others.length > 0 ? says(/not healthy yet: it needs a majority/) : isWritten);
    for (const host of others) {
      // An operator who waits a while between the machines finds the first member without a quorum.
      await loop.sleep(between(random, [0, 5_000]));
      await story.complete(host, [...args, "--like", first.name]);
    }
    if (others.length > 0) await story.complete(first, args, isWritten);
  }
  await awaitHealthy(site, hosts);
  isOver = true;
  await writing;

  const revision = await app.check("/app/", "a restore brings back the keys of the backup, with their leases");
  site.check(revision > highest + 1_000_000, "a restore raises the revision", `${revision}`);
  await writer.check("/later/", "writes to the restored cluster are kept");
  for (const lease of Object.values(leases)) await app.revoke(lease);
  await app.check("/app/", "restored keys end with their leases");
  for (const host of hosts) {
    const kept = readdirSync(host.at("data")).filter((name) => name.startsWith("member.before-"));
    site.check(kept.length === 1, "the previous data is kept, once", `${host.name}: ${kept}`);
  }
  story.isWriting = true;
  await loop.sleep(2_000);
}

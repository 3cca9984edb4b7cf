// `etcdctl undo --prefix` after a mistake, beside an application that goes on writing and whose leases end.
import { between, chance, pick, pickSome } from "../world/dice.ts";
import { Application, type Entries } from "./application.ts";
import { clientUrlOf } from "./cluster.ts";
import type { Story } from "./story.ts";

/** Around the sizes of the first page, of a transaction and of the largest page. */
const sizes = [4, 16, 17, 100, 101, 250, 1_000, 1_001, 2_100];
const leases = { lives: 1n, endsBeforePlan: 2n, endsAtPrompt: 3n, later: 4n };
const permanent = (value: string) => ({ value, lease: 0n });

export async function undo(story: Story): Promise<void> {
  const { site, operator } = story;
  const { random, loop } = site;
  const hosts = await story.begin({ size: pick(random, [1, 3]) });
  const app = new Application(story);
  const keys = Array.from({ length: pick(random, sizes) }, (_, at) => `/app/${at}`);
  const some = () => pickSome(random, keys, 1 + random.below(Math.min(keys.length - 2, 120)));
  for (const id of Object.values(leases)) await app.grant(id);
  await app.put([...keys, "/app", "/app0", "/app/obsolete"], permanent("old"));
  for (const lease of [leases.lives, leases.endsBeforePlan, leases.endsAtPrompt]) {
    await app.put(some(), { value: "leased", lease });
  }
  await app.deletePrefix("/app/obsolete");
  const revision = await app.put(["/app/settings"], permanent("old"));
  const before = new Map(app.model);

  const isWhole = chance(random, 400);
  site.count(
    `undo of ${isWhole ? "a whole state" : "a delete"}${keys.length > 1_000 ? ", beyond the largest page" : ""}`,
  );
  await app.deletePrefix(isWhole && chance(random, 500) ? "/app/1" : "/app/");
  await app.put([...some(), ...some().map((key) => `${key}/new`)], permanent("new"));
  // The expiry of this lease is the last delete.
  await app.put(["/app/registration"], { value: "leased", lease: leases.later });
  for (const id of [leases.later, leases.endsBeforePlan]) await app.revoke(id);
  const current = app.expected;
  app.model = isWhole ? before : new Map([...before, ...current]);
  // A key whose former lease has ended is left as it is.
  for (const [key, entry] of current) if (before.get(key)?.lease === leases.endsBeforePlan) app.model.set(key, entry);

  const endpoints = story.isSecure ? [] : ["--endpoints", hosts.map(clientUrlOf).join()];
  const args = ["undo", "--prefix", "/app/", ...(isWhole ? [`--revision=${revision}`] : []), ...endpoints];
  const plan = await operator.must(hosts[0], [...args, ...story.login, "--dry-run", "-w", "json"]);
  const { additions, changes, deletions } = JSON.parse(plan.lines.at(-1)!);
  const [counted, wanted] = [`${[additions, changes, deletions]}`, `${countWrites(current, app.expected)}`];
  site.check(counted === wanted, "the plan counts additions, changes and deletions", `${counted}, not ${wanted}`);
  site.check(deletions === 0 || plan.lines[1]!.startsWith("- "), "the plan begins with deletions", plan.lines[1]!);

  // A change that this lease's end prevents would make the result depend on the order of the two.
  const endsLease = !isWhole || [...current.keys()].every((key) => before.get(key)?.lease !== leases.endsAtPrompt);
  story.reader = { confirm: async () => void (endsLease && (await app.revoke(leases.endsAtPrompt))) };
  let isOver = false;
  const writing = (async () => {
    // Going back to a whole state overwrites what is written before its plan, so that writer keeps off the prefix.
    for (let number = 0; !isOver && number < 200; number++) {
      await loop.sleep(between(random, [10, 100 + 20 * number]));
      const key = chance(random, 500) ? pick(random, keys) : `/app/later/${number}`;
      await app.put([isWhole ? `/apple/${number}` : key], permanent("later"));
    }
  })();
  await story.complete(hosts[0], args);
  isOver = true;
  await writing;
  await app.check("/app", "an undo brings back the earlier keys, and keeps later writes");
  await story.checkRepeatChangesNothing(hosts[0], args, /^Nothing to undo/);
}

function countWrites(from: Entries, to: Entries): number[] {
  const kept = [...to].filter(([key]) => from.has(key));
  const changed = kept.filter(([key, entry]) => from.get(key) !== entry);
  return [to.size - kept.length, changed.length, from.size - kept.length];
}

import type { Mutant } from "./mutant.ts";

const watch = "src/proxy/core/watch";

const mutants: readonly Omit<Mutant, "simulation" | "seeds">[] = [
  {
    name: "a cancelled Lock deletes the key that a repeated call has adopted",
    file: "src/server/api/candidates.ts",
    find: "isUsable ? entered : await enter(true)",
    replace: "entered",
  },
  {
    name: "a write with an unknown outcome is repeated",
    file: "src/client/policy/retry-rules.ts",
    find: "method.isIdempotent === true && !isRelayed",
    replace: "method.isIdempotent === true || isRelayed",
  },
  {
    name: "a watch resumes one revision late",
    file: `${watch}/watcher.ts`,
    find: "BigInt(this.nextRevision)",
    replace: "BigInt(this.nextRevision + 1)",
  },
  {
    name: "a watcher that joins a shared watch gets earlier events",
    file: `${watch}/watch-messages.ts`,
    find: "if (events.firstRevision >= firstRevision) return events;",
    replace: "return events;",
    also: [{ file: `${watch}/event-delivery.ts`, find: "part.lastRevision >= clientRevision", replace: "true" }],
  },
  {
    name: "a watch is shared before it has caught up",
    file: `${watch}/watch-position.ts`,
    find: 'this.#nextRevision > this.#createdRevision ? "current" : "replaying"',
    replace: '"current"',
    also: [{ file: `${watch}/feed-watches.ts`, find: "kept.position.covers(merged.position)", replace: "true" }],
  },
  {
    name: "streams with different tokens share a feed",
    file: `${watch}/feed-mover.ts`,
    find: "formatIdentity(this.feed.caller.metadata)",
    replace: '""',
  },
  {
    name: "the fragments of two watchers are interleaved",
    file: `${watch}/event-delivery.ts`,
    find: "if (!events.isFragment) this.#distribute",
    replace: "if (true) this.#distribute",
  },
  {
    name: "a failover creates a watch for each watcher",
    file: `${watch}/feed-watches.ts`,
    find: "if (watch.watchers.size > 0) this.create(watch.key, [...watch.watchers]);",
    replace: "for (const one of [...watch.watchers]) this.create(one);",
  },
  {
    name: "a large event ends the sharing of a watch",
    file: `${watch}/event-delivery.ts`,
    find: "response.bytes + length > this.#feed.bufferBytesMax",
    replace: "true",
  },
  {
    name: "a failover inside a large response resets the stream",
    file: "src/proxy/core/calls/member-stream.ts",
    find: "failureTrailers: lostTrailers,",
    replace: "",
  },
  {
    name: "progress goes back",
    file: `${watch}/client-watches.ts`,
    find: "!this.#mayReport(header.revision, this.#listRunning())",
    replace: "false",
  },
  {
    name: "progress stops after a failover",
    file: `${watch}/watch-feed.ts`,
    find: "holdsBackOthers = isResumed ||",
    replace: "holdsBackOthers =",
  },
  {
    name: "a short election ends renewals",
    file: "src/proxy/core/calls/lease-renewals.ts",
    find: 'name !== "hasleader"',
    replace: "true",
  },
  {
    name: "streams leave a member as soon as another responds first",
    file: "src/proxy/core/members/member-link.ts",
    find: "confirmLeaving: (limit) => this.#confirmLeaving(limit),",
    replace: "",
  },
  {
    name: "watches continue in a restored cluster",
    file: `${watch}/client-watches.ts`,
    find: "if (this.#clusterId !== 0n) this.#beginHistory(revision);",
    replace: "",
  },
  {
    name: "a shared feed keeps its memory",
    file: `${watch}/feed-mover.ts`,
    find: "this.feed.memory.account.close();",
    replace: "",
  },
];

export const proxyMutants: readonly Mutant[] = mutants.map((mutant) => ({
  ...mutant,
  name: `proxies: ${mutant.name}`,
  simulation: "proxies",
  seeds: 300,
}));

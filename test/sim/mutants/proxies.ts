import type { Mutant } from "./mutant.ts";

const watch = "src/proxy/core/watch";

const mutants: readonly Omit<Mutant, "simulation" | "seeds">[] = [
  {
    name: "a cancelled Lock deletes the key that a repeated call has adopted",
    file: "src/server/api/candidates.ts",
    find: "isUsable ? entered : await enter(access.identity, true)",
    replace: "entered",
  },
  {
    name: "a write with an unknown outcome is repeated",
    file: "src/client/policy/retry-rules.ts",
    find: "method.isIdempotent === true && !isRelayed",
    replace: "method.isIdempotent === true || isRelayed",
  },
  {
    name: "a resumed watch ends as compacted although only its repeated revision is",
    file: `${watch}/watch-feed.ts`,
    find: "if (ahead.length > 0) this.create(ahead, { isExact: ahead.some((one) => one.nextRevision === lowest) });",
    replace: "",
    script: "test/sim/proxies/fleet.test.ts",
  },
  {
    name: "identical watches through a proxy count against a user's limit",
    file: "src/server/api/user-limits/user-limits.ts",
    find: 'call.metadata.get("via") === undefined',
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
    find: "isCurrent && !this.#output.isFull && this.#mayReport(revision, this.#listRunning())",
    replace: "!this.#output.isFull",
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
    also: [
      { file: `${watch}/revert-check.ts`, find: "if (revision < seenRevision) onReverted(revision);", replace: "" },
    ],
  },
  {
    name: "streams wait for memory that their own windows hold",
    file: `${watch}/watch-feed.ts`,
    find: "if (this.#readsWhole(watch, large.length))",
    replace: "if (true)",
    script: "test/sim/proxies/limits.test.ts",
  },
  {
    name: "watches take the streams that calls need",
    file: "src/proxy/core/members/member-pool.ts",
    find: "dialer?.linkForStream(lane)",
    replace: "dialer?.link(lane)",
    script: "test/sim/proxies/limits.test.ts",
  },
  {
    name: "an old stream that requires a leader does not wait for an election",
    file: `${watch}/feed-connector.ts`,
    find: "this.#searchingSinceMs = undefined;",
    replace: "",
    script: "test/sim/proxies/failover.test.ts",
  },
];

const scenarios = "test/sim/forwarding/scenarios.test.ts";
const sharing = "src/proxy/grpc/services/shared-watches.ts";

const forwardingMutants: typeof mutants = [
  {
    name: "progress stops after a failover",
    file: `${watch}/watcher.ts`,
    find: "(isExact ? 0 : 1)",
    replace: "0",
  },
  {
    name: "a watch resumes one revision late",
    file: `${watch}/watcher.ts`,
    find: "(isExact ? 0 : 1)",
    replace: "-1",
  },
  {
    name: "a resumed or merged watcher gets earlier events",
    file: `${watch}/watch-feed.ts`,
    find: "if (events.firstRevision >= clientRevision)",
    replace: "if (events.lastRevision >= clientRevision)",
  },
  {
    name: "a large response repeats the last revision",
    file: `${watch}/watch-feed.ts`,
    find: "mayRepeat && !client.isInsideResponse",
    replace: "false",
  },
  {
    name: "a watch is shared before it has caught up",
    file: `${watch}/watch-position.ts`,
    find: "return areCurrent && isStarted && isAbreast && other.#nextRevision >= this.#undeliveredRevision;",
    replace: "return true;",
    also: [{ file: sharing, find: ' || position.state !== "current"', replace: "" }],
  },
  {
    name: "a cancellation is forgotten at a failover",
    file: `${watch}/client-watches.ts`,
    find: "const { history } = this.#deps.pool;\n    this.finishCancels();",
    replace: "const { history } = this.#deps.pool;",
  },
  {
    name: "a watch that is cancelled before its confirmation stays at the member",
    file: `${watch}/member-watches.ts`,
    find: "if (!response.canceled) this.#sendCancel(Number(response.watchId));",
    replace: "",
  },
  {
    name: "a shared renewal ends with the client that began it",
    file: "src/proxy/core/calls/lease-renewals.ts",
    find: ", isShared: true }",
    replace: " }",
  },
  {
    name: "a watch joins one that is a revision ahead",
    file: `${watch}/watch-position.ts`,
    find: "other.#nextRevision >= this.#undeliveredRevision",
    replace: "other.#nextRevision + 1 >= this.#undeliveredRevision",
  },
  {
    name: "progress of etcd 3.4 is trusted regardless of its age",
    file: `${watch}/watch-position.ts`,
    find: " || this.#claim.atMs > beforeMs",
    replace: "",
  },
  {
    name: "watches that differ in their filters are merged",
    file: `${watch}/watcher.ts`,
    find: "{ ...request, watchId: 0n, startRevision: 0n }",
    replace: "{ ...request, watchId: 0n, startRevision: 0n, filters: [] }",
  },
  {
    name: "streams with different tokens share a feed",
    file: sharing,
    find: "formatIdentity(this.#feed.caller.metadata)",
    replace: '""',
  },
  {
    name: "the fragments of two watchers are interleaved",
    file: sharing,
    find: " || watcher.allowsFragments",
    replace: "",
  },
  {
    name: "a stream creates a watch of its own on a shared feed",
    file: `${watch}/client-watches.ts`,
    find: "from.clients.size === 1 ||",
    replace: "true ||",
  },
  {
    name: "a new watch begins at a member that lacks its client's write",
    file: `${watch}/client-watches.ts`,
    find: "this.#findFloor(watcher.requestRevision)",
    replace: "0",
  },
  {
    name: "the last progress of a rejected watch is one revision ahead",
    file: `${watch}/client-watches.ts`,
    find: "revision: nextRevision - 1 }",
    replace: "revision: nextRevision }",
  },
  {
    name: "watches continue after the members were reverted",
    file: `${watch}/revert-check.ts`,
    find: "if (revision < seenRevision) onReverted(revision);",
    replace: "",
  },
  {
    name: "a member that lags is taken for a reverted cluster",
    file: `${watch}/revert-check.ts`,
    find: "if (revision < seenRevision) onReverted(revision);",
    replace: "onReverted(revision);",
  },
  {
    name: "a feed keeps its memory",
    file: sharing,
    find: "this.memory.close();",
    replace: "this.memory.charge(1);",
  },
  {
    name: "users share a renewal",
    file: "src/proxy/core/calls/lease-renewals.ts",
    find: "[waiting, waitingIdentity] : [given, givenIdentity]",
    replace: '[waiting, ""] : [given, ""]',
  },
  {
    name: "a response stream starts again at another member",
    file: "src/proxy/core/calls/member-call.ts",
    find: "hasResponse: this.#hasResponse",
    replace: "hasResponse: false",
  },
  {
    name: "the gRPC proxy's cache ignores the revisions that clients have seen",
    file: "src/proxy/grpc/services/key-value.ts",
    find: "this.#cache?.revision !== cluster.revision",
    replace: "this.#cache === undefined || this.#cache.size === 0",
  },
  {
    name: "a read goes to a member that is behind its client",
    file: "src/proxy/core/calls/methods.ts",
    find: 'reading.includes(path) ? "always"',
    replace: 'false ? "always"',
  },
  {
    name: "a stream leaves a shared feed before it has read it up to the new one",
    file: `${watch}/handover.ts`,
    find: "watcher.nextRevision < placeholder.nextRevision",
    replace: "false",
  },
  {
    name: "a position is forgotten when a watcher moves to another watch",
    file: `${watch}/watcher.ts`,
    find: "this.#leftRevision = this.nextRevision;",
    replace: "",
    script: scenarios,
  },
  {
    name: "a progress request joins a round that is already running",
    file: `${watch}/progress-rounds.ts`,
    find: "    this.#next ??= [];",
    replace: "if (this.#running && listener) return void this.#running.listeners.push(listener);\nthis.#next ??= [];",
    script: scenarios,
  },
  {
    name: "two feeds merge while a client leaves one of them",
    file: sharing,
    find: " || this.#feed.clients.values().some((client) => client.isChanging)",
    replace: "",
    script: scenarios,
  },
  {
    name: "streams move to a member that has not noticed an election",
    file: "src/proxy/core/members/member-tracker.ts",
    find: "other.checkCurrent(sinceMs)",
    replace: "true",
    script: scenarios,
  },
  {
    name: "streams leave a member whose recovery is reported behind large events",
    file: "src/proxy/core/members/member-link.ts",
    find: "this.receivedBytes - receivedBytes >= memberLimits.backlogBytes",
    replace: "false",
    script: scenarios,
  },
];

export const proxyMutants: readonly Mutant[] = [
  ...mutants.map((mutant) => ({ ...mutant, simulation: "proxies" as const, seeds: 300 })),
  ...forwardingMutants.map((mutant) => ({ ...mutant, simulation: "forwarding" as const, seeds: 2_000 })),
].map((mutant) => ({ ...mutant, name: `${mutant.simulation}: ${mutant.name}` }));

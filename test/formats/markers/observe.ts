// What a start on a row's directory leads to, as a client, another member and an operator see it.
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { type BuiltRow, fingerprintOf, listDataFiles } from "./build-row.ts";
import type { SampleMember } from "./sample-member.ts";

export interface Serves {
  readonly kind: "serves";
  readonly keys: readonly string[];
  readonly revision: number;
  /** The peer URL of each member. */
  readonly members: readonly string[];
  /** As `/appliance/integrity` reports it before any value is read. */
  readonly state: string;
  /** The number of recent repairs. */
  readonly repairs: number;
  readonly alarms: readonly string[];
}

/** It takes no part in raft. */
interface WaitsForRemedy {
  readonly kind: "waits";
  readonly state: string;
  readonly remedies: readonly RemedyKind[];
}

/** It takes part in raft, as one of three voters. */
interface WaitsForLeader {
  readonly kind: "waits";
  readonly state: "leaderless";
  /** Whether it tells the others that its WAL has all entries that it has acknowledged. */
  readonly hasAllEntries: boolean;
}

export type Waits = WaitsForRemedy | WaitsForLeader;
export type Observation =
  Serves | Waits | { readonly kind: "exits"; readonly code: number | null; readonly error: string };

const remedyPatterns = {
  "start-others": /^start m[23]/,
  "choose-history": /to keep the majority's history/,
  "allow-repairs": /allow further repairs/,
  "enable-repair": /ETCD_AUTO_REPAIR=true/,
  "accept-loss": /touch \S+ACCEPT-LOSS-\d+/,
  salvage: /salvage the undamaged keys/,
  replace: /replace the member/,
};
export type RemedyKind = keyof typeof remedyPatterns;

interface Condition {
  readonly state: string;
  readonly remedy: string;
  readonly repairs: readonly unknown[];
}

interface Range {
  readonly header: { readonly revision: string };
  readonly kvs?: readonly { readonly key: string; readonly value: string }[];
}

const withinMs = 60_000;
const everyMs = 50;

async function queryAsClient(member: SampleMember): Promise<Observation | undefined> {
  const all = { key: btoa("\0"), range_end: btoa("\0") };
  const listed = await member
    .request<{ members: { peerURLs: string[] }[] }>("/v3/cluster/member/list", { linearizable: true })
    .catch(() => undefined);
  const { state, remedy, repairs } = await member.request<Condition>("/appliance/integrity");
  if (listed === undefined) {
    // A repair that is under way names no remedy.
    if (remedy === "" || !(await isOutOfService(member))) return undefined;
    const kinds = Object.keys(remedyPatterns) as RemedyKind[];
    return { kind: "waits", state, remedies: kinds.filter((kind) => remedyPatterns[kind].test(remedy)) };
  }
  const { alarms = [] } = await member.request<{ alarms?: { alarm: string }[] }>("/v3/maintenance/alarm", {});
  // A read of damaged values would fail.
  const { header, kvs = [] } = await member.request<Range>(
    "/v3/kv/range",
    state === "damaged" ? { key: btoa("none") } : all,
  );
  return {
    kind: "serves",
    keys: kvs.map(({ key }) => atob(key)),
    revision: Number(header.revision),
    members: listed.members.flatMap(({ peerURLs }) => peerURLs),
    state,
    repairs: repairs.length,
    alarms: alarms.map(({ alarm }) => alarm),
  };
}

function isOutOfService(member: SampleMember): Promise<boolean> {
  return member.request("/health").then(
    () => false,
    (error: Error) => /status 503.*"REPAIR"/.test(error.message),
  );
}

/** A member responds to no client before it has had a leader. */
async function queryAsPeer(member: SampleMember): Promise<Observation | undefined> {
  const position = await member.requestAsPeer<{ role: string; voters?: string; hasAllEntries: boolean }>(
    "/appliance/data",
  );
  const { role, voters, hasAllEntries } = position;
  return role === "running" && voters?.split(",").length === 3
    ? { kind: "waits", state: "leaderless", hasAllEntries }
    : undefined;
}

/** Resolves once the member serves, waits for something outside of it, or has exited. */
export async function observe(member: SampleMember): Promise<Observation> {
  const deadline = performance.now() + withinMs;
  let [isDecided, lastError] = [false, ""];
  const exit = member.exited.then(({ code }): Observation => {
    return { kind: "exits", code, error: member.log.text.trimEnd().split("\n").at(-1)! };
  });
  const poll = async (query: typeof queryAsClient): Promise<Observation> => {
    while (!isDecided && member.isRunning) {
      assert.ok(performance.now() < deadline, `The start has no outcome (${lastError}):\n${member.log.tail}`);
      const found = await query(member).catch((error: Error) => {
        if (query === queryAsClient) lastError = error.message;
      });
      if (found !== undefined) return found;
      await sleep(everyMs);
    }
    return exit;
  };
  try {
    return await Promise.race([exit, poll(queryAsClient), poll(queryAsPeer)]);
  } finally {
    isDecided = true;
  }
}

export type Part = "wal" | "backend";

/** The WAL and backend files of a row's directory at one time. */
export class DataFiles {
  readonly #row: BuiltRow;
  readonly #fingerprints: ReadonlyMap<string, string>;

  constructor(row: BuiltRow) {
    this.#row = row;
    this.#fingerprints = new Map(listDataFiles(row.directory).map((path) => [path, fingerprintOf(path)]));
  }

  assertSameAs(earlier: DataFiles): void {
    assert.deepEqual(this.#fingerprints, earlier.#fingerprints, "the WAL and backend files are unchanged");
  }

  /** The parts of the base of which every file is still somewhere, as it was when the row was `built`. */
  listKept(built: DataFiles): Part[] {
    const present = new Set(this.#fingerprints.values());
    return (["wal", "backend"] as const).filter((part) => {
      const paths = this.#row.baseFiles.filter((path) => /\.(wal|snap)(\.damaged)?$/.test(path) === (part === "wal"));
      return paths.length > 0 && paths.every((path) => present.has(built.#fingerprints.get(path)!));
    });
  }
}

import assert from "node:assert/strict";
import { test } from "node:test";
import { etcdError } from "../../../platform/base/index.ts";
import type { Store } from "../../../store/mvcc/index.ts";
import type { DataQuery, DataResponse } from "../../peer/index.ts";
import { reportOf, votersUpTo } from "../testing/data-reports.ts";
import { compareData } from "./compare-data.ts";

type Other =
  Extract<DataResponse, string> | { hash: number; revision?: number; compacted?: number; clusterId?: string };

/** Member 1 has the hash 7 at revision 10. `compacted` is a compaction between the survey and the hash. */
async function compare(others: readonly Other[], writeEntry = async (): Promise<void> => {}): Promise<string> {
  const members = votersUpTo(others.length + 1);
  const hashKv = async () => ({ hash: 7, compactRevision: 2 });
  const store = { currentRevision: 10, compactRevision: 2, keyCount: 1, hashKv } as unknown as Store;
  const inspect = async ([url]: readonly string[], query: DataQuery): Promise<DataResponse> => {
    const at = members.findIndex(({ peerUrls }) => peerUrls[0] === url);
    const other = others[at - 1]!;
    if (typeof other === "string") return other;
    const { hash: value, compacted: compactRevision = 2, ...fields } = other;
    return reportOf(members, at + 1, { ...fields, hash: query.hashRevision ? { value, compactRevision } : undefined });
  };
  const deps = { memberId: 1n, clusterId: 9n, sources: { inspect }, state: { store }, catchUp: async () => {} };
  return (await compareData(members, { ...deps, writeEntry })).kind;
}

const [same, other, third] = [{ hash: 7 }, { hash: 8 }, { hash: 9 }];
const cases: [string, Other[], string][] = [
  ["a single member", [], "confirmed"],
  ["a member of the majority", [same, other], "confirmed"],
  ["a member outside the majority", [other, other], "diverged"],
  ["one of two members outside the majority of five", [same, other, other, other], "diverged"],
  ["a member that lacks the last write", [1, 2].map(() => ({ ...same, revision: 11 })), "diverged"],
  ["a member with a surplus write", [1, 2].map(() => ({ ...same, revision: 9 })), "diverged"],
  ["one of two members that differ", [other], "disputed"],
  ["one of three members that all differ", [other, third], "disputed"],
  ["a member that only two of five contradict", [other, other, "silent", "repairing"], "disputed"],
  ["a member whose peer has just compacted", [other, { ...other, compacted: 5 }], "unknown"],
  ["a member without responses", ["silent", "repairing"], "unknown"],
  ["a member of a mixed cluster", [other, "unsupported"], "unknown"],
  ["a member that reaches another cluster", [1, 2].map(() => ({ ...other, clusterId: "a" })), "unknown"],
];

for (const [who, others, expected] of cases) {
  test(`the data of ${who} is ${expected}`, async () => assert.equal(await compare(others), expected));
}

test("a member that cannot apply a new entry is not judged to have diverged, as it may be ahead of the leader", async () => {
  const timeOut = () => Promise.reject(etcdError("Timeout"));
  await assert.rejects(compare([other, other], timeOut), { kind: "Timeout" });
  assert.equal(await compare([same, other], timeOut), "confirmed");
});

import assert from "node:assert/strict";
import { test } from "node:test";
import { memberPaths } from "../../../store/datadir/layout/index.ts";
import { votersUpTo } from "../testing/data-reports.ts";
import { formatRemedy } from "./describe-decision.ts";
import type { Remedy } from "./facts.ts";

const others = votersUpTo(3)
  .slice(1)
  .map((one) => ({ ...one, clientUrls: ["http://former:2379"] }));
const format = (remedy: Remedy): string => formatRemedy(remedy, { name: "m1", dirs: memberPaths("/data"), others });
const salvage: Remedy = { kind: "salvage", at: undefined };

test("silent members may have left a healthy cluster, so a loss is advised only if it has no quorum", () => {
  for (const otherwise of [salvage, { kind: "recover", at: others[0]!, index: 7 } as const]) {
    const text = format({ kind: "start", members: others, otherwise });
    assert.match(text, /^start m2, m3; .*has a quorum.*init --replace m1 --endpoints <client URL of another member>; /);
    assert.ok(text.endsWith(`; without a quorum, ${format(otherwise)}`), text);
  }
});

test("a remedy has no such condition if all members have responded, or if it loses nothing", () => {
  assert.doesNotMatch(format(salvage), /quorum/);
  assert.doesNotMatch(format({ kind: "start", members: others, otherwise: { kind: "replace" } }), /quorum/);
});

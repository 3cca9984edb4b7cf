import assert from "node:assert/strict";
import { test } from "node:test";
import { onBoth, startPair, stopPair } from "../support/pair.ts";
import { requireUpstream } from "../support/upstream.ts";

test("/debug/vars has the variables of upstream etcd", async (t) => {
  if (requireUpstream(t, "etcd") === undefined) return;
  const pair = await startPair();
  t.after(() => stopPair(pair));
  const { subject, upstream } = await onBoth(pair, async ({ endpoint }) => {
    const response = await fetch(`http://${endpoint}/debug/vars`);
    const variables = JSON.parse(await response.text());
    const { id, term, lead, raftState } = variables["raft.status"];
    const type = response.headers.get("Content-Type");
    return { type, names: Object.keys(variables), status: { id, term, lead, raftState } };
  });
  assert.deepEqual(subject, upstream);
});

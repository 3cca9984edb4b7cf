import assert from "node:assert/strict";
import { test } from "node:test";
import { checkSettings } from "../../platform/config/index.ts";
import { type System, system, withSystem } from "../system.ts";
import { surveySurvivors } from "./survivors.ts";

const members = [1, 2, 3, 4].map((id) => ({ id, name: `m${id}`, peerURLs: [`http://127.0.0.${id}:2380`] }));

/** This machine has m1. Upstream's m2 responds but requests no vote, and the others are lost. */
async function survey({ isAloneAtMs }: { isAloneAtMs: number }) {
  const argv = ["--name=m1", "--listen-peer-urls=http://127.0.0.1:2380"];
  const { settings } = (await checkSettings({ argv, env: {}, readFile: async () => Buffer.alloc(0) })).resolution!;
  let nowMs = 0;
  const listPages = (): Record<string, unknown> => ({
    "1/members": nowMs < isAloneAtMs ? members : members.slice(0, 1),
    "1/appliance/state": { member: "1", leader: nowMs < isAloneAtMs ? "0" : "1", lastTerm: 2, lastIndex: 9 },
    "2/members": members,
    "2/version": { etcdserver: "3.4.23" },
  });
  const fake: System = {
    ...system(),
    monotonicMs: () => nowMs,
    async sleep(delayMs) {
      nowMs += delayMs;
    },
    async httpGet({ endpoints }, { path }) {
      const host = /(\d):2380/.exec(endpoints![0]!)![1]!;
      if (Number(host) > 2) throw new Error("connection refused");
      const page = listPages()[host + path];
      const headers = { "x-etcd-cluster-id": "c" };
      return { status: page === undefined ? 404 : 200, text: JSON.stringify(page), headers, certificate: undefined };
    },
  };
  const found = await withSystem(fake, () => surveySurvivors({ settings, without: [], waitMs: 60_000 }));
  return { nowMs, states: found.members.map(({ name, has }) => (typeof has === "string" ? has : name)) };
}

test("a survivor of upstream etcd that requests no vote stays unreported", async () => {
  assert.deepEqual(await survey({ isAloneAtMs: Infinity }), {
    nowMs: 30_000,
    states: ["m1", "unreported", "lost", "lost"],
  });
});

test("the wait for its request ends once an interrupted recovery has removed it", async () => {
  assert.deepEqual(await survey({ isAloneAtMs: 1_000 }), { nowMs: 1_000, states: ["m1"] });
});

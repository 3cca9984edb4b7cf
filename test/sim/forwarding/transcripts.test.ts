// The page's transcripts are what the proxies do. `REWRITE_DOCS=1` writes them into it.
// @reads docs/internals/watch-proxying.md
import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { test } from "node:test";
import type { Program } from "./program.ts";
import { type RouteName, RouteRun } from "./route-run.ts";
import { client, create, toProgram, write } from "./scenarios.ts";

const page = new URL("../../../docs/internals/watch-proxying.md", import.meta.url);

const range = { rangeEnd: Buffer.from("b"), fragment: true };
const scenarios: readonly (Partial<Program> & { readonly route: RouteName })[] = [
  {
    route: "reverse",
    clients: [client("A", [create(100, "a")])],
    writes: [write(500, "a"), write(2_000, "a")],
    crashMs: 1_000,
  },
  {
    route: "reverse",
    clients: [client("A", [create(100, "a", range)], { readIntervalMs: 100 })],
    writes: [{ atMs: 500, keys: ["a1", "a2", "a3"], bytes: 400_000 }],
    crashMs: 1_100,
  },
  {
    route: "reverse",
    clients: [client("A", [create(100, "a"), { atMs: 700, kind: "progress" }], { user: "expiring" })],
    writes: [write(500, "other")],
    expiryMs: 900,
    crashMs: 1_000,
  },
  {
    route: "grpc",
    clients: [client("A", [create(100, "a")]), client("B", [create(200, "a"), create(1_000, "b")])],
    writes: [write(500, "a"), write(700, "other"), write(2_000, "a")],
  },
  {
    route: "grpc",
    clients: [client("A", [create(100, "a")]), client("B", [create(200, "a")], { readIntervalMs: 60_000 })],
    writes: [500, 1_500, 2_500, 3_500, 4_500].map((atMs) => write(atMs, "a", 900_000)),
  },
];

async function record({ route, ...fields }: (typeof scenarios)[number]): Promise<string> {
  const lines: string[] = [];
  const print = (line: string) => lines.push(line.replace(/^\s*[\d.]+ /, ""));
  const run = new RouteRun(route, toProgram(fields), { seed: 1, print });
  await run.run();
  assert.ifError(run.world.error);
  return lines.filter((line) => / (->|<-) | crashes$/.test(line)).join("\n");
}

test("the transcripts of docs/internals/watch-proxying.md are current", async () => {
  const transcripts: string[] = [];
  for (const scenario of scenarios) transcripts.push(await record(scenario));
  const text = readFileSync(page, "utf8");
  const current = text.replace(/^```text\n[^`]*```$/gm, () => `\`\`\`text\n${transcripts.shift()}\n\`\`\``);
  assert.deepEqual(transcripts, []);
  if (process.env.REWRITE_DOCS === undefined) assert.equal(text, current);
  else writeFileSync(page, current);
});

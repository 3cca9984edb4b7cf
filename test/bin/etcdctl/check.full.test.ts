// The load checks of both etcdctl on both servers. Upstream's `check perf` always takes a minute.
import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { runCommand } from "../../support/command.ts";
import { onBoth, startPair, stopPair } from "../../support/pair.ts";
import type { ServerKind, TestServer } from "../../support/server.ts";
import { requireUpstream } from "../../support/upstream.ts";
import { perfResult, verdict } from "./check-output.ts";
import { etcdctlOf, etcdctlProgramOf } from "./session.ts";

function requireBoth(t: TestContext): boolean {
  return requireUpstream(t, "etcd") !== undefined && requireUpstream(t, "etcdctl") !== undefined;
}

async function checkedBy(tool: ServerKind, { endpoint }: TestServer, args: readonly string[]) {
  const [program, ...own] = etcdctlProgramOf[tool];
  return runCommand(program, [...own, "check", ...args], {
    env: { ETCDCTL_API: "3", ETCDCTL_ENDPOINTS: endpoint },
    timeoutMs: 300_000,
  });
}

test("etcdctl: check perf runs to completion", async (t) => {
  if (!requireBoth(t)) return;
  const pair = await startPair();
  t.after(() => stopPair(pair));
  // All four at the same time, as each takes a minute.
  const [byUpstream, byOurs] = await Promise.all([
    onBoth(pair, (server) => checkedBy("upstream", server, ["perf", "--load=s"])),
    onBoth(pair, (server) => checkedBy("appliance", server, ["perf", "--load=s", "--prefix=/ours/"])),
  ]);
  t.diagnostic(byUpstream.subject.stdout.slice(-200));
  t.diagnostic(byOurs.subject.stdout);
  assert.deepEqual(verdict(byUpstream.subject.stdout), perfResult);
  assert.deepEqual(verdict(byUpstream.upstream.stdout), verdict(byUpstream.subject.stdout));
  assert.equal(byUpstream.subject.stderr, byUpstream.upstream.stderr);
  for (const { stdout, stderr } of [byOurs.subject, byOurs.upstream]) {
    assert.deepEqual(verdict(stdout), verdict(byUpstream.subject.stdout));
    assert.equal(stderr, "", "no progress where there is no terminal");
  }
});

/** The output without the progress bar, which is redrawn on a line of its own. */
function datascaleOutput(stdout: string): string {
  return stdout
    .replace(/^\r[^\n]*\n/gm, "")
    .replace(/\d+\.\d+\.\d+\.\d+:\d+/g, "<endpoint>")
    .replace(/(revision |: )-?[\d.]+/g, "$1<n>");
}

const datascaleResult = `Start data scale check for work load [10000 key-value pairs, 1024 bytes per key-value, 50 concurrent clients].
Compacting with revision <n>
Compacted with revision <n>
Defragmenting "<endpoint>"
Defragmented "<endpoint>"
PASS: Approximate system memory used : <n> MB.
`;

test("etcdctl: check datascale runs to completion, and leaves nothing behind", async (t) => {
  if (!requireBoth(t)) return;
  const pair = await startPair();
  t.after(() => stopPair(pair));
  const args = ["datascale", "--load=s", "--auto-compact", "--auto-defrag"];
  for (const tool of ["upstream", "appliance"] as const) {
    const results = await onBoth(pair, (server) => checkedBy(tool, server, args));
    for (const [kind, { stdout, stderr, exit }] of Object.entries(results)) {
      t.diagnostic(`${tool} on ${kind}: ${stdout.trimEnd().split("\n").at(-1)}`);
      const wanted = { output: datascaleResult, stderr: "", exit: 0 };
      assert.deepEqual({ output: datascaleOutput(stdout), stderr, exit }, wanted, `${tool} on ${kind}`);
    }
    const left = await onBoth(pair, ({ endpoint }) =>
      etcdctlOf.appliance(["get", "", "--prefix", "--keys-only", `--endpoints=${endpoint}`], {}),
    );
    assert.equal(left.subject.stdout + left.upstream.stdout, "");
  }
});

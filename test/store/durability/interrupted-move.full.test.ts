// Restore, import, export and in-place import, killed or with a full disk at any step: no incomplete directory under
// the final name, the source unchanged, and the next run works.
//
// INTERRUPTED_STEPS=all tries every step; otherwise a few, chosen by TEST_SEED.

import assert from "node:assert/strict";
import { cp, readdir, rm } from "node:fs/promises";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { SeededRandom } from "../../../src/platform/base/testing/seeded-random.ts";
import { byTier, testSeed as seed } from "../../../src/platform/base/testing/test-run.ts";
import { etcdutl, etcdutlOutput, startOn, storeOf } from "../../bin/etcdutl/etcdutl.ts";
import type { FoundHash } from "../../bin/etcdutl/filling.ts";
import { type CommandResult, runCommand } from "../../support/command.ts";
import { filesOf } from "../../support/files-of.ts";
import { ownCommand } from "../../support/own-command.ts";
import { TestServer } from "../../support/server.ts";
import { skipOutsideCi } from "../../support/skip.ts";
import { temporaryDirectory } from "../../support/temporary-directory.ts";
import { requireUpstream, targetVersionFlags } from "../../support/upstream.ts";
import { mayMount, SmallDisk } from "./small-disk.ts";

const triesAll = process.env.INTERRUPTED_STEPS === "all";
/** For each command and each interruption. */
const stepsTried = byTier({ gate: 3, full: 3, explore: 4 });
const interruptions = ["SIGKILL", "SIGTERM", "ENOSPC"] as const;
type Interruption = (typeof interruptions)[number];

const preload = new URL("interrupted-disk.ts", import.meta.url);

function interruptedAt(at: number, by: Interruption): readonly string[] {
  return ["--import", `${preload.href}?at=${at}&by=${by}`];
}

function runInterrupted(args: readonly string[], at: number, by: Interruption): Promise<CommandResult> {
  const [program, ...own] = ownCommand("etcdutl", interruptedAt(at, by));
  return runCommand(program, [...own, ...args]);
}

function stepsOf({ stderr }: { readonly stderr: string }): number {
  return Number(/^steps: (\d+)$/m.exec(stderr)?.[1]);
}

/** In order; always includes the last two, around which a directory gets its final name. */
function chosenSteps(count: number, random: SeededRandom): readonly number[] {
  if (triesAll) return Array.from({ length: count }, (_, n) => n + 1);
  const chosen = new Set([count - 1, count]);
  while (chosen.size < Math.min(stepsTried, count)) chosen.add(1 + random.below(count));
  return [...chosen].sort((a, b) => a - b);
}

interface Sources {
  readonly dir: string;
  /** A stopped upstream member. */
  readonly upstream: string;
  readonly appliance: string;
  readonly snapshot: string;
  readonly hash: FoundHash;
}

async function sources(t: TestContext): Promise<Sources | undefined> {
  if (requireUpstream(t, "etcd") === undefined) return undefined;
  const dir = await temporaryDirectory(t);
  const [upstream, appliance] = ["upstream", "appliance"].map((name) => join(dir, "from", name));
  const { server, client } = await startOn(t, "upstream", upstream!);
  await client.fill(new SeededRandom(5), { keys: 300, leases: [7n] });
  const hash = await client.hash();
  await server.stop();
  await etcdutlOutput("import", upstream!, "--data-dir", appliance!);
  const snapshot = await storeOf(upstream!, join(dir, "from", "official.db"));
  return { dir, upstream: upstream!, appliance: appliance!, snapshot, hash };
}

const commands: Readonly<Record<string, (from: Sources) => readonly string[]>> = {
  restore: ({ snapshot }) => ["snapshot", "restore", snapshot, "--skip-hash-check"],
  "restore with its log elsewhere": ({ snapshot, dir }) => [
    "snapshot",
    "restore",
    snapshot,
    "--skip-hash-check",
    "--wal-dir",
    join(dir, "to", "wal"),
  ],
  import: ({ upstream }) => ["import", upstream],
  export: ({ appliance }) => ["export", appliance, ...targetVersionFlags()],
};

for (const [name, argsOf] of Object.entries(commands)) {
  test(`${name}, killed or with a full disk, leaves nothing incomplete`, async (t) => {
    const from = await sources(t);
    if (from === undefined) return;
    t.diagnostic(`TEST_SEED=${seed}`);
    const random = new SeededRandom(seed);
    const to = join(from.dir, "to");
    const target = join(to, "data");
    const args = [...argsOf(from), "--data-dir", target];
    const before = await filesOf(join(from.dir, "from"));
    const clean = await runInterrupted(args, Number.POSITIVE_INFINITY, "SIGKILL");
    assert.equal(clean.exit, 0, clean.stderr);
    const whole = await filesIn(to);
    const count = stepsOf(clean);
    assert.ok(count > 10, clean.stderr);
    await rm(to, { recursive: true });
    for (const by of interruptions) {
      for (const at of chosenSteps(count, random)) {
        const what = `${by} at step ${at} of ${count}`;
        const { exit, stderr } = await runInterrupted(args, at, by);
        const left: readonly string[] = await readdir(to).catch(() => []);
        if (left.includes("data")) {
          assert.deepEqual(await filesIn(to), whole, what);
          await rm(to, { recursive: true });
          continue;
        }
        assert.equal(exit, by === "ENOSPC" ? 1 : by, `${what}: ${stderr}`);
        if (left.includes("wal")) {
          assert.notEqual(by, "ENOSPC", what);
          const again = await etcdutl(...args);
          assert.match(again.stderr, /wal" exists; if it was left by an interrupted restore, remove/);
          await rm(join(to, "wal"), { recursive: true });
        }
        if (by !== "ENOSPC") continue;
        assert.match(stderr, /^Error: .*no space left on device.*$/m, what);
        assert.deepEqual(left, [], what);
      }
      await etcdutlOutput(...args);
      assert.deepEqual(await filesIn(to), whole);
      await rm(to, { recursive: true });
    }
    assert.equal(await filesOf(join(from.dir, "from")), before, "the sources are unchanged");
  });

  test(`${name} to a disk that is too small reports that, and leaves it empty`, async (t) => {
    if (!mayMount()) return skipOutsideCi(t, "mounting needs root");
    const from = await sources(t);
    if (from === undefined) return;
    // A single value is larger than this.
    const disk = new SmallDisk(join(from.dir, "to"), 1 << 20);
    try {
      const args = [...argsOf(from), "--data-dir", join(disk.path, "data")];
      const [program, ...own] = ownCommand("etcdutl");
      const { exit, stderr } = await runCommand(program, [...own, ...args]);
      assert.equal(exit, 1, stderr);
      assert.match(stderr, /^Error: .*no space left on device.*$/im);
      assert.deepEqual(await readdir(disk.path), []);
    } finally {
      disk.remove();
    }
  });
}

/** Paths under final names, without the files of the database, whose names vary. */
async function filesIn(dir: string): Promise<readonly string[]> {
  const entries = await readdir(dir, { recursive: true, withFileTypes: true });
  return entries
    .map(({ parentPath, name }) => join(parentPath, name).slice(dir.length))
    .filter((path) => !path.includes("/store/"))
    .sort();
}

for (const elsewhere of [false, true]) {
  const where = elsewhere ? "a log elsewhere" : "its log";
  test(`an interrupted in-place import of an upstream member and ${where} is completed by the next start`, async (t) => {
    const from = await sources(t);
    if (from === undefined) return;
    t.diagnostic(`TEST_SEED=${seed}`);
    const random = new SeededRandom(seed);
    const to = join(from.dir, "to");
    const wal = join(from.dir, "wal");
    const flags = elsewhere ? ["--wal-dir", wal] : [];
    const prepare = async (): Promise<void> => {
      for (const dir of [to, wal]) await rm(dir, { recursive: true, force: true });
      await cp(from.upstream, to, { recursive: true });
      if (!elsewhere) return;
      await cp(join(to, "member", "wal"), wal, { recursive: true });
      await rm(join(to, "member", "wal"), { recursive: true });
    };
    const start = (nodeArgs: readonly string[]) => {
      const args = ["--data-dir", to, "--import-upstream-data", ...flags];
      return TestServer.start("appliance", args, { nodeArgs });
    };
    await prepare();
    const clean = await start(interruptedAt(Number.POSITIVE_INFINITY, "SIGKILL"));
    await clean.stop();
    const count = stepsOf({ stderr: clean.logTail });
    for (const by of interruptions) {
      for (const at of chosenSteps(count, random)) {
        await prepare();
        await start(interruptedAt(at, by)).then(
          (server) => server.stop(),
          (error: Error) => assert.match(error.message, /The server exited before it was ready/),
        );
        const again = await startOn(t, "appliance", to, ["--import-upstream-data", ...flags]);
        const what = `${by} at step ${at} of ${count}`;
        assert.deepEqual(await again.client.hash(), from.hash, what);
        await again.server.stop();
        const names = await readdir(to);
        assert.equal(names.filter((name) => name.startsWith("member.official-")).length, 1, what);
        assert.ok(!names.some((name) => name.startsWith("imported")), what);
        if (!elsewhere) continue;
        const others = (await readdir(wal)).filter((name) => !name.endsWith(".wal"));
        assert.equal(others.length, 1, `${what}: ${others}`);
        const kept = (await readdir(join(wal, others[0]!))).filter((name) => name.endsWith(".wal"));
        const original: readonly string[] = await readdir(join(from.upstream, "member", "wal"));
        assert.deepEqual(
          kept,
          original.filter((name) => name.endsWith(".wal")),
          what,
        );
      }
    }
  });
}

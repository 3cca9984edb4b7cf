import assert from "node:assert/strict";
import { test } from "node:test";
import { ManualClock } from "../../../platform/base/testing/manual-clock.ts";
import { emptyConfState, type Snapshot } from "../../../raft/index.ts";
import { silentLogger } from "../../../store/apply/testing/key-space.ts";
import { WalError } from "../../../store/wal/index.ts";
import { RaftSnapshots } from "./raft-snapshots.ts";

const mib = 1024 * 1024;
const logBytesMax = 256 * mib;
const three = { ...emptyConfState, voters: [1n, 2n, 3n] };
const alone = { ...emptyConfState, voters: [1n] };

/** A log whose entries all have the same size; the last one is applied. */
function makeWorld({ entryBytes = 100, snapshotEntries = 10, catchUpEntries = 4, bytesMax = logBytesMax } = {}) {
  const steps: string[] = [];
  const failures: unknown[] = [];
  let recorded: Snapshot | undefined;
  const deps = {
    holdsLog: false,
    hasSpareMemory: false,
    lastIndex: 0,
    base: 0,
    saveError: undefined as Error | undefined,
    commit: 0,
    replicated: 0,
  };
  const raft = {
    get firstIndex() {
      return deps.base + 1;
    },
    get logBytes() {
      return (deps.lastIndex - deps.base) * entryBytes;
    },
    get replicatedIndex() {
      return deps.replicated;
    },
    indexBefore: (bytesMax: number) => Math.max(deps.base, deps.lastIndex - Math.floor(bytesMax / entryBytes)),
    termOf: (index: number) => (index >= deps.base && index <= deps.lastIndex ? 1 : undefined),
    recordSnapshot: (snapshot: Snapshot) => {
      recorded = snapshot;
    },
    compact: (index: number) => {
      assert.ok(index <= (recorded?.metadata.index ?? 0), "a snapshot is recorded before");
      deps.base = index;
    },
  };
  const snapshots = new RaftSnapshots(
    {
      raft,
      wal: {
        get hardState() {
          return { term: 1, vote: 0n, commit: deps.commit };
        },
        append: async ({ hardState }) => void steps.push(`commit ${hardState?.commit}`),
        saveSnapshot: async ({ index }) => void steps.push(`mark ${index}`),
        purge: async ({ index }) => {
          steps.push(`purge log ${index}`);
          return [];
        },
      },
      files: {
        save: async ({ metadata }) => {
          if (deps.saveError !== undefined) throw deps.saveError;
          steps.push(`file ${metadata.index}`);
        },
        purge: async () => {
          steps.push("purge files");
          return [];
        },
      },
      state: { backend: { commit: async (options) => void steps.push(`sync ${options?.sync}`) } },
      clock: new ManualClock(),
      logger: silentLogger,
      v2State: () => Buffer.from("members"),
      holdsLog: () => deps.holdsLog,
      failed: (error) => failures.push(error),
    },
    {
      snapshotEntries,
      catchUpEntries,
      logBytesMax: bytesMax,
      hasSpareMemory: () => deps.hasSpareMemory,
      snapshotsKept: 5,
      walsKept: 5,
      lastSnapshotIndex: 0,
    },
  );
  const apply = async (index: number, confState = three): Promise<void> => {
    deps.lastIndex = Math.max(deps.lastIndex, index);
    deps.commit = index;
    snapshots.applied({ index, term: 1, confState });
    await snapshots.settled();
  };
  return { deps, snapshots, apply, steps, failures };
}

test("a snapshot is due after a number of entries; the store is durable before anything refers to it", async () => {
  const { apply, steps, deps } = makeWorld();
  await apply(10);
  assert.deepEqual(steps, []);
  await apply(11);
  assert.deepEqual(steps, ["sync true", "file 11", "mark 11", "purge files", "purge log 11"]);
  assert.equal(deps.base, 7, "slow followers find the last entries");
  await apply(21);
  assert.equal(steps.length, 5);
  await apply(22);
  assert.equal(deps.base, 18);
});

test("the commit index in the WAL reaches up to the snapshot record", async () => {
  const { snapshots, deps, steps } = makeWorld();
  deps.lastIndex = 20;
  deps.commit = 3;
  snapshots.applied({ index: 20, term: 1, confState: three });
  await snapshots.settled();
  assert.deepEqual(steps.slice(1, 4), ["file 20", "commit 20", "mark 20"]);
});

test("the log is not compacted while a member receives a snapshot, unless it grows too large", async () => {
  const entryBytes = 64 * 1024 * 1024;
  const { apply, deps } = makeWorld({ entryBytes });
  deps.holdsLog = true;
  const held = (2 * logBytesMax) / entryBytes;
  await apply(held);
  assert.equal(deps.base, 0);
  await apply(held + 5);
  assert.ok((deps.lastIndex - deps.base) * entryBytes <= logBytesMax / 2);
});

test("the size of entries in memory is limited, and snapshots for their size do not drop any", async () => {
  const entryBytes = 1024 * 1024;
  const counts = { snapshotEntries: 1_000_000, catchUpEntries: 5 };
  const { apply, deps, steps } = makeWorld({ entryBytes, ...counts });
  await apply(32);
  assert.deepEqual([deps.base, steps], [0, []]);
  await apply(33);
  assert.ok(steps.includes("mark 33"));
  await apply(256);
  assert.equal(deps.base, 0);
  await apply(257);
  assert.equal(deps.base, 257 - 128);
  deps.base = 257;
  deps.lastIndex = 600;
  await apply(257);
  assert.equal(deps.base, 257, "entries that are not applied are not dropped");
});

test("entries stay in memory until all members have them, and the newest ones longer", async () => {
  const { apply, deps } = makeWorld({ entryBytes: mib, snapshotEntries: 1_000_000 });
  deps.replicated = 10;
  await apply(100);
  assert.equal(deps.base, 10, "a member is behind");
  deps.replicated = 110;
  await apply(110);
  assert.equal(deps.base, 108);
  deps.replicated = 0;
  await apply(200);
  assert.equal(deps.base, 108, "the leader is new, or is upstream's");
  deps.replicated = deps.lastIndex = 250;
  await apply(210);
  assert.equal(deps.base, 210, "entries that are not applied stay");
});

for (const [name, confState] of Object.entries({ three, alone })) {
  test(`large entries cause snapshots although they do not stay in memory: ${name}`, async () => {
    const { apply, deps, steps } = makeWorld({ entryBytes: mib, snapshotEntries: 1_000_000 });
    for (let index = 1; index <= 70; index++) {
      deps.replicated = index - 1;
      await apply(index, confState);
      assert.ok(index - deps.base <= 4);
    }
    assert.deepEqual(
      steps.filter((step) => step.startsWith("mark")),
      ["mark 33", "mark 66"],
    );
  });
}

test("a single member keeps few entries, and as few bytes as possible", async () => {
  const few = makeWorld({ snapshotEntries: 1_000_000 });
  await few.apply(1_999, alone);
  await few.apply(2_001, alone);
  assert.equal(few.deps.lastIndex - few.deps.base, 1_000);
  const large = makeWorld({ entryBytes: 1024 * 1024, snapshotEntries: 1_000_000 });
  await large.apply(65, alone);
  assert.equal(large.deps.lastIndex - large.deps.base, 2);
  const learner = makeWorld();
  await learner.apply(5_000, { ...alone, learners: [2n] });
  assert.equal(learner.deps.base, 4_996, "only the entries that every cluster drops");
});

test("a full disk delays the snapshot, any other failure stops the member", async () => {
  const { apply, deps, steps, failures } = makeWorld();
  deps.saveError = new WalError("no-space", "full");
  await apply(11);
  assert.deepEqual(failures, []);
  deps.saveError = undefined;
  await apply(12);
  assert.ok(steps.includes("mark 12"));
  deps.saveError = new Error("broken");
  await apply(30);
  assert.equal(failures.length, 1);
});

test("a log replaced by a leader's snapshot meanwhile is not changed", async () => {
  const { snapshots, deps } = makeWorld();
  deps.lastIndex = 20;
  deps.commit = 20;
  snapshots.applied({ index: 20, term: 1, confState: three });
  deps.base = 500;
  deps.lastIndex = 500;
  snapshots.replaced(500);
  await snapshots.settled();
  assert.equal(deps.base, 500);
  deps.lastIndex = 505;
  snapshots.applied({ index: 505, term: 1, confState: three });
  await snapshots.settled();
  assert.equal(deps.base, 500, "the next one is due ten entries behind the leader's");
});

test("a large log is dropped with the first entry after a member has caught up", async () => {
  const { apply, deps } = makeWorld({ entryBytes: mib / 8, snapshotEntries: 10_000 });
  await apply(1_000);
  await apply(1_001);
  assert.equal(deps.base, 0);
  deps.replicated = 1_001;
  await apply(1_002);
  assert.equal(deps.base, 1_002 - 16);
});

test("four times as much is kept for a lagging member, but only while memory is spare", async () => {
  const { apply, deps } = makeWorld({ entryBytes: mib, snapshotEntries: 1_000, bytesMax: 20 * mib });
  const countKeptAt = (index: number) => apply(index).then(() => index - deps.base);
  deps.hasSpareMemory = true;
  assert.deepEqual(
    [await countKeptAt(80), await countKeptAt(81), await countKeptAt(82), await countKeptAt(120)],
    [80, 10, 11, 49],
  );
  deps.hasSpareMemory = false;
  assert.equal(await countKeptAt(121), 10);
});

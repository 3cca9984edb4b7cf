// A follower that receives a leader's snapshot, while its power fails or its disk breaks at each disk operation in
// turn. After the restart it has its old state or the new one, never half of it; the new one if it had reported that to
// the leader; and then it accepts the snapshot again. TEST_SEED=<n> changes the random decisions.

import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { test } from "node:test";
import type { Logger } from "../../src/platform/base/index.ts";
import { ManualClock } from "../../src/platform/base/testing/manual-clock.ts";
import { SeededRandom } from "../../src/platform/base/testing/seeded-random.ts";
import { testSeed } from "../../src/platform/base/testing/test-run.ts";
import { Metrics } from "../../src/platform/host/index.ts";
import {
  type ConfState,
  emptyConfState,
  type Message,
  MessageType,
  type ReceivedMessage,
  type Snapshot,
} from "../../src/raft/index.ts";
import { testMessage } from "../../src/raft/testing/test-message.ts";
import { noPeers, type RunningMember, startMember } from "../../src/server/core/index.ts";
import { plainCredentials } from "../../src/server/core/testing/plain-credentials.ts";
import {
  bytesOf,
  fillRandomly,
  inPieces,
  openLive,
  type RandomState,
} from "../../src/server/core/testing/random-state.ts";
import { sentFiles } from "../../src/server/core/testing/sent-files.ts";
import type { PeerHandler, SnapshotFormat } from "../../src/server/peer/index.ts";
import { encodeV2State, initialMembers } from "../../src/store/membership/index.ts";
import { EagerClock } from "../../src/store/mvcc/testing/eager-clock.ts";
import { planStoreImage } from "../../src/store/snapshot/index.ts";
import { Machine, passTimeUntil, settle, simulatedOptions } from "./member-incarnation.ts";

const nobody = (): void => undefined;
const silent: Logger = { debug: nobody, info: nobody, warn: nobody, error: nobody };
const sha1 = (bytes: Buffer) => createHash("sha1").update(bytes).digest();
const initialCluster = ["a", "b", "c"].map((name) => ({ name, peerUrls: [`http://${name}:2380`] }));
const options = { ...simulatedOptions, name: "a", initialCluster };
const members = initialMembers(initialCluster, { token: options.initialClusterToken, sha1 });
const own = members.find(({ name }) => name === "a")!.id;
const leader = members.find(({ name }) => name === "b")!.id;
const dirs = { wal: "/data/member/wal", snap: "/data/member/snap", store: "/data/member/store" };
const snapshotIndex = 500;
const term = 7;

interface Sent {
  readonly message: ReceivedMessage;
  readonly format: SnapshotFormat;
  readonly body: Buffer;
  readonly hash: number;
  readonly revision: number;
}

/** The leader's data that the follower lacks. */
async function leadersSnapshot(format: SnapshotFormat): Promise<Sent> {
  const found = await openLive();
  const voters = members.map(({ id }) => id);
  const confState = { ...emptyConfState, voters };
  for (const member of members) found.loaded.membership.applyConfiguration({ kind: "add", member });
  await fillRandomly(found, new SeededRandom(9), { requests: snapshotIndex, term, members: false });
  const data = encodeV2State(found.loaded.membership);
  const snapshot = { data, metadata: { index: snapshotIndex, term, confState } };
  const body = format === "files" ? await filesOf(found, snapshot) : await imageOf(found, confState);
  const { hash } = await found.live.store.hashKv(0);
  return {
    message: { ...blank, type: MessageType.snap, snapshot },
    format,
    body,
    hash,
    revision: found.live.store.currentRevision,
  };
}

async function imageOf({ live }: RandomState, confState: ConfState): Promise<Buffer> {
  const snapshot = await live.backend.snapshot();
  const image = await planStoreImage({ snapshot, confState, clock: new EagerClock() });
  const body = await bytesOf(image.chunks());
  image.close();
  return body;
}

async function filesOf({ live }: RandomState, snapshot: Snapshot): Promise<Buffer> {
  await live.store.runCompaction();
  const ahead = live.backend.sealedSegments();
  const files = await live.backend.checkpoint();
  const sent = await sentFiles({ ahead: [ahead], snapshot, files });
  await ahead.close();
  await files.close();
  return sent;
}

const blank = testMessage({ to: own, from: leader, term });

type Fate = "power-cut" | "EIO";

/** Applies from now on. Returns whether the operation that should fail has not come yet. */
function failAt({ disk }: Machine, operation: number, fate: Fate): () => boolean {
  const failing = disk.operations + operation;
  disk.configure({ onOperation: ({ number }) => (number === failing ? fate : undefined) });
  return () => disk.operations <= failing;
}

/** One incarnation of the follower. */
class Incarnation {
  readonly clock = new ManualClock();
  readonly #died = Promise.withResolvers<void>();
  isDead = false;
  /** The follower has reported to the leader that it has everything up to here. */
  acknowledged = 0;
  #handler!: PeerHandler;
  #running!: RunningMember;

  static async begin(machine: Machine): Promise<Incarnation | undefined> {
    const incarnation = new Incarnation();
    try {
      await incarnation.#start(machine);
      return incarnation;
    } catch (error) {
      assert.match(String(error), /EPOWER|EIO|Wal/);
      return undefined;
    }
  }

  async #start(machine: Machine): Promise<void> {
    const starting = startMember(
      options,
      {
        clock: this.clock,
        random: new SeededRandom(3),
        disk: machine.disk,
        logger: silent,
        metrics: new Metrics(),
        openBackend: () => machine.openStore(this.clock, dirs.store),
        sha1,
        credentials: plainCredentials,
        connect: (_own, handler) => {
          this.#handler = handler;
          return { ...noPeers(), send: (messages) => this.#heard(messages) };
        },
        fatal: () => this.#die(),
      },
      dirs,
    );
    this.#running = await passTimeUntil(this.clock, starting);
    this.#running.ready.catch(nobody);
  }

  #die(): void {
    this.isDead = true;
    this.#died.resolve();
  }

  #heard(messages: readonly Message[]): void {
    for (const { type, to, reject, index } of messages) {
      if (type !== MessageType.appResp || to !== leader || reject) continue;
      this.acknowledged = Math.max(this.acknowledged, index);
    }
  }

  /** The leader sends, and repeats it until the follower responds or is dead. */
  async receive({ message, format, body }: Sent): Promise<void> {
    const receiving = this.#handler
      .receiveSnapshot(message, { format, chunks: inPieces(body, 64_000) })
      .catch((error: unknown) => assert.match(String(error), /EPOWER|EIO|backend/));
    await passTimeUntil(this.clock, Promise.race([receiving, this.#died.promise]));
    for (let n = 0; n < 40 && !this.isDead && this.acknowledged < snapshotIndex; n++) {
      await this.clock.advance(10);
      await settle();
    }
  }

  async state(): Promise<{ readonly hash: number; readonly revision: number }> {
    const hashing = this.#running.member.storage.hashKv(0n);
    const { hash, hashRevision } = await passTimeUntil(this.clock, hashing);
    return { hash, revision: hashRevision };
  }

  get appliedIndex(): number {
    return this.#running.member.raft.appliedIndex;
  }

  async stop(): Promise<void> {
    await passTimeUntil(this.clock, this.#running.stop());
  }
}

/** Files that only snapshots create, besides the database in use if it came with one. */
async function leftovers(machine: Machine): Promise<string[]> {
  const { disk } = machine;
  const inSnap = (await disk.readDirectory(dirs.snap)).map(({ name }) => name);
  const inStore = await disk.readDirectory(dirs.store);
  const isUsed = inStore.some(({ name }) => name === "IN-USE");
  const number = isUsed ? String(await disk.readFile(`${dirs.store}/IN-USE`)).trim() : "";
  return [
    ...inSnap.filter((name) => name.includes(".snap.db")),
    ...inStore.map(({ name }) => name).filter((name) => /^[1-9PR]|tmp$/.test(name) && name !== number),
  ];
}

/** Returns whether receiving completed before the operation that should fail. */
async function runCrash(
  sent: Sent,
  { failing, fate, seed }: { failing: number; fate: Fate; seed: number },
): Promise<"failed" | "through"> {
  const machine = new Machine(seed);
  const first = await Incarnation.begin(machine);
  assert.ok(first !== undefined);
  const before = await first.state();
  const isAhead = failAt(machine, failing, fate);
  await first.receive(sent);
  const acknowledged = first.acknowledged;
  const isThrough = isAhead();
  await settle();
  machine.crash();
  const second = await Incarnation.begin(machine);
  assert.ok(second !== undefined, "it starts again");
  await settle();
  const after = await second.state();
  const isNew = after.revision === sent.revision && after.hash === sent.hash;
  const isOld = after.revision === before.revision && after.hash === before.hash;
  assert.ok(isNew || isOld, `it has revision ${after.revision}`);
  if (acknowledged >= snapshotIndex) assert.ok(isNew, "what was acknowledged is there");
  if (isNew) assert.equal(second.appliedIndex, snapshotIndex);
  assert.deepEqual(await leftovers(machine), []);
  await second.receive(sent);
  assert.deepEqual(await second.state(), { hash: sent.hash, revision: sent.revision });
  await second.stop();
  const third = await Incarnation.begin(machine);
  assert.deepEqual(await third?.state(), { hash: sent.hash, revision: sent.revision });
  assert.deepEqual(await leftovers(machine), []);
  await third?.stop();
  return isThrough ? "through" : "failed";
}

const cases = [
  { format: "files", fate: "power-cut" },
  { format: "files", fate: "EIO" },
  { format: "bolt", fate: "power-cut" },
  { format: "bolt", fate: "EIO" },
] as const;

for (const { format, fate } of cases) {
  test(`a snapshot as ${format} is installed completely or not at all, with "${fate}" at any operation`, async () => {
    const sent = await leadersSnapshot(format);
    for (let failing = 0; ; failing++) {
      assert.ok(failing < 500, "receiving comes to an end");
      const seed = 1_000 * testSeed + failing;
      try {
        if ((await runCrash(sent, { failing, fate, seed })) === "failed") continue;
        assert.ok(failing > 15, `it took ${failing} operations`);
        break;
      } catch (error) {
        const where = `operation ${failing}, TEST_SEED=${testSeed}`;
        throw new Error(`${where}: ${(error as Error).message}`, { cause: error });
      }
    }
  });
}

test("a power cut cannot keep the pointer to a received database and lose its directory", async () => {
  await runCrash(await leadersSnapshot("bolt"), { failing: 74, fate: "power-cut", seed: 648_245_779_074 });
});

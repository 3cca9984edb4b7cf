// A `ThreadSocket` and its `Relay` in one thread, with a socket whose kernel the test controls.
import assert from "node:assert/strict";
import { once } from "node:events";
import { Duplex } from "node:stream";
import { type TestContext, test } from "node:test";
import { ManualClock } from "../base/testing/manual-clock.ts";
import { SeededRandom } from "../base/testing/seeded-random.ts";
import { byTier, testSeeds } from "../base/testing/test-run.ts";
import { Channel, createChannelEnds } from "./channel.ts";
import { inputWindowBytes, lingerMs, outputWindowBytes, recordBytesMax, unconfirmedBytesMax } from "./limits.ts";
import { ToMain } from "./messages.ts";
import { Relay } from "./relay.ts";
import { keepRunning, until } from "./testing/keep-running.ts";
import { ThreadSocket } from "./thread-socket.ts";

class FakeSocket extends Duplex {
  /** What the kernel has accepted. */
  readonly accepted: Buffer[] = [];
  acceptedBytes = 0;
  #isBlocked = false;
  #held: (() => void) | undefined;

  block(): void {
    this.#isBlocked = true;
  }

  unblock(): void {
    const held = this.#held;
    this.#isBlocked = false;
    this.#held = undefined;
    held?.();
  }

  override _read(): void {}

  override _write(chunk: Buffer, _encoding: BufferEncoding, callback: () => void): void {
    const accept = (): void => {
      this.accepted.push(chunk);
      this.acceptedBytes += chunk.length;
      callback();
    };
    if (this.#isBlocked) this.#held = accept;
    else accept();
  }
}

const addresses = { localAddress: "::1", localPort: 1, remoteAddress: "::1", remotePort: 2 };
const probeId = 0;

function openChannel(t: TestContext, ringBytes?: number) {
  keepRunning(t);
  const clock = new ManualClock();
  const [mainEnd, threadEnd] = createChannelEnds(ringBytes);
  const pairs = new Map<number, { socket: ThreadSocket; relay: Relay }>();
  let onProbe = (): void => {};
  let messages = 0;
  const main = new Channel(mainEnd, {
    onMessage(kind, id, payload) {
      if (id === probeId) return onProbe();
      messages++;
      pairs.get(id)!.socket.receive(kind, payload);
    },
    afterBatch: process.nextTick,
  });
  const channel: Channel = new Channel(threadEnd, {
    onMessage(kind, id, payload) {
      if (id === probeId) return void setImmediate(() => channel.send(kind, id));
      messages++;
      pairs.get(id)!.relay.receive(kind, payload);
    },
    afterBatch: setImmediate,
  });
  t.after(() => {
    main.close();
    channel.close();
  });
  return {
    clock,
    connect() {
      const id = pairs.size + 1;
      const wire = new FakeSocket().on("close", () => channel.send(ToMain.closed, id));
      const socket = new ThreadSocket(main, { id, addresses, client: undefined });
      pairs.set(id, { socket, relay: new Relay(wire, { id, channel, clock }) });
      return { socket, wire };
    },
    /** Resolves after two round trips without other messages. */
    async settle() {
      for (let quiet = 0; quiet < 2;) {
        const before = messages;
        main.send(1, probeId);
        await new Promise<void>((resolve) => {
          onProbe = resolve;
        });
        quiet = messages === before ? quiet + 1 : 0;
      }
    },
  };
}

test("small writes complete at once, until the kernel lacks more than the allowance", async (t) => {
  const { connect, settle } = openChannel(t);
  const { socket, wire } = connect();
  wire.block();
  let completed = 0;
  for (let write = 0; write < 100; write++) socket.write(Buffer.alloc(1024), () => completed++);
  await settle();
  assert.equal(completed * 1024, unconfirmedBytesMax);
  assert.equal(socket.writableLength, 100 * 1024 - unconfirmedBytesMax);
  wire.unblock();
  await once(socket, "drain");
  await settle();
  assert.deepEqual([completed, wire.acceptedBytes], [100, 100 * 1024]);
});

test("a client that does not read fills only its window, and delays no other", async (t) => {
  const { connect, settle } = openChannel(t);
  const [slow, fast] = [connect(), connect()];
  slow.wire.block();
  slow.socket.write(Buffer.alloc(8 * outputWindowBytes));
  fast.socket.end(Buffer.alloc(8 * outputWindowBytes));
  await once(fast.socket, "finish");
  await settle();
  assert.equal(fast.wire.acceptedBytes, 8 * outputWindowBytes);
  assert.equal(slow.wire.writableLength, outputWindowBytes);
  assert.equal(slow.socket.writableLength, 8 * outputWindowBytes);
});

test("an empty write and the end complete only when the kernel has everything", async (t) => {
  const { connect, settle } = openChannel(t);
  const [first, second] = [connect(), connect()];
  const completed: string[] = [];
  first.wire.block();
  second.wire.block();
  first.socket.write("a");
  first.socket.write("", () => completed.push("empty"));
  second.socket.end("a", () => completed.push("end"));
  await settle();
  assert.equal(completed.length, 0);
  first.wire.unblock();
  second.wire.unblock();
  await settle();
  assert.deepEqual(completed.sort(), ["empty", "end"]);
});

test("input that nobody reads stops at the window, and continues with its reader", async (t) => {
  const { connect, settle } = openChannel(t);
  const { socket, wire } = connect();
  for (let piece = 0; piece < 64; piece++) wire.push(Buffer.alloc(recordBytesMax));
  wire.push(null);
  await settle();
  assert.ok(wire.isPaused());
  assert.ok(socket.readableLength <= inputWindowBytes + socket.readableHighWaterMark, `${socket.readableLength}`);
  assert.equal(Buffer.concat(await socket.toArray()).length, 64 * recordBytesMax);
});

test("after the client's end, output continues only if half-open connections are allowed", async (t) => {
  const { connect, settle } = openChannel(t);
  const [usual, halfOpen] = [connect(), connect()];
  halfOpen.socket.allowHalfOpen = true;
  usual.wire.push(null);
  halfOpen.wire.push(null);
  await Promise.all([once(usual.socket, "close"), once(halfOpen.socket, "end")]);
  await settle();
  assert.deepEqual([usual.socket.closed, usual.wire.closed, usual.wire.writableFinished], [true, true, true]);
  assert.deepEqual([halfOpen.socket.readableEnded, halfOpen.wire.writableEnded], [true, false]);
  halfOpen.socket.end("late");
  await once(halfOpen.socket, "close");
  assert.equal(Buffer.concat(halfOpen.wire.accepted).toString(), "late");
});

test("a response in the tick of the request precedes the client's end", async (t) => {
  const { socket, wire } = openChannel(t).connect();
  socket.on("data", () => queueMicrotask(() => setImmediate(() => socket.write("response"))));
  wire.push("request");
  wire.push(null);
  await once(socket, "close");
  assert.equal(Buffer.concat(wire.accepted).toString(), "response");
});

test("input that precedes an orderly close can be read after it", async (t) => {
  const { connect, settle } = openChannel(t);
  const { socket, wire } = connect();
  socket.end();
  wire.push("last");
  wire.push(null);
  await settle();
  assert.ok(wire.closed);
  assert.equal(Buffer.concat(await socket.toArray()).toString(), "last");
});

test("a socket that has ended by itself closes the connection", async (t) => {
  const { connect } = openChannel(t);
  const { socket, wire } = connect();
  socket.allowHalfOpen = true;
  wire.end();
  wire.push(null);
  await once(socket, "close");
  assert.ok(wire.closed);
});

test("completed writes survive destroy, unless the client does not read them in time", async (t) => {
  const { connect, settle, clock } = openChannel(t);
  const [late, never] = [connect(), connect()];
  for (const { socket, wire } of [late, never]) {
    wire.block();
    socket.write("a");
    socket.write("b");
    socket.destroy();
  }
  await settle();
  late.wire.unblock();
  await once(late.wire, "close");
  assert.equal(Buffer.concat(late.wire.accepted).toString(), "ab");
  assert.ok(!never.wire.destroyed);
  await clock.advance(lingerMs);
  assert.ok(never.wire.destroyed);
});

test("an error of the socket closes the connection and fails its writes", async (t) => {
  const { connect, settle } = openChannel(t);
  const { socket, wire } = connect();
  wire.block();
  const results = [outputWindowBytes, 1].map((bytes) => new Promise((end) => socket.write(Buffer.alloc(bytes), end)));
  await settle();
  wire.destroy(new Error("reset"));
  await once(socket, "close");
  for (const result of await Promise.all(results)) assert.ok(result instanceof Error);
});

test("an idle connection times out, unless the timeout is cleared", async (t) => {
  const { connect } = openChannel(t);
  const [cleared, idle] = [connect(), connect()];
  cleared.socket.setTimeout(1).setTimeout(0);
  cleared.socket.on("timeout", () => assert.fail("it was cleared"));
  await once(idle.socket.setTimeout(1), "timeout");
  assert.ok(!idle.socket.destroyed);
});

test("with random writes, pauses and a small channel, all bytes arrive in order and no write completes early", async (t) => {
  for (const seed of testSeeds(byTier({ gate: 3, full: 10, explore: 50 }))) {
    const random = new SeededRandom(seed);
    const source = random.bytes(2 ** 19);
    const pick = (): Buffer => source.subarray(random.below(1024)).subarray(0, random.below(2 ** random.below(20)));
    const { connect } = openChannel(t, 2 ** (14 + random.below(5)));
    const all = Array.from({ length: 4 }, () => {
      const { socket, wire } = connect();
      const read: Buffer[] = [];
      socket.allowHalfOpen = true;
      socket.on("data", (chunk: Buffer) => read.push(chunk));
      return { socket, wire, read, input: [] as Buffer[], output: [] as Buffer[], outputBytes: 0 };
    });
    for (let step = 0; step < 600; step++) {
      const one = all[random.below(all.length)]!;
      const { socket, wire } = one;
      const write = (): void => {
        const chunk = pick();
        const own = Buffer.from(chunk);
        one.output.push(chunk);
        one.outputBytes += chunk.length;
        const acceptedMin = one.outputBytes - (chunk.length === 0 ? 0 : unconfirmedBytesMax);
        socket.write(own, () => {
          assert.ok(wire.acceptedBytes >= acceptedMin, `seed ${seed}`);
          // A completed write's memory belongs to the caller again.
          own.fill(0);
        });
      };
      const send = (): void => {
        one.input.push(pick());
        wire.push(one.input.at(-1));
      };
      const pauses = [() => wire.block(), () => wire.unblock(), () => socket.pause(), () => socket.resume()];
      const actions = [write, write, send, send, ...pauses, () => new Promise(setImmediate)];
      await actions[random.below(actions.length)]!();
      assert.ok(wire.writableLength < outputWindowBytes + recordBytesMax, `seed ${seed}`);
    }
    for (const { socket, wire } of all) {
      wire.unblock();
      wire.push(null);
      socket.resume().end();
    }
    await until(() => all.every(({ socket, wire }) => socket.closed && wire.closed));
    for (const { wire, read, input, output } of all) {
      assert.ok(Buffer.concat(read).equals(Buffer.concat(input)), `input, seed ${seed}`);
      assert.ok(Buffer.concat(wire.accepted).equals(Buffer.concat(output)), `output, seed ${seed}`);
    }
  }
});

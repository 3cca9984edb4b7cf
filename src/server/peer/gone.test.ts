// When a member counts as gone, with real sockets.
import assert from "node:assert/strict";
import { once } from "node:events";
import { get } from "node:http";
import { createServer, type Server, type Socket } from "node:net";
import { type TestContext, test } from "node:test";
import { dialRetryLongestMs } from "./limits.ts";
import { listen, TestPeer, until } from "./testing/test-peer.ts";

const streamHead = "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n1\r\n\0\r\n";
/** Streams that have lived this long are dialled again at once. */
const livedMs = 1_000;

/** A process that serves its streams. `end` breaks them; with `listens: false`, it also stops listening. */
class Process {
  readonly #server: Server;
  readonly #sockets = new Set<Socket>();
  readonly #port: number;
  /** Accepts connections and stays silent. */
  isMute = false;
  connections = 0;

  private constructor(server: Server, port: number) {
    this.#server = server;
    this.#port = port;
    server.on("connection", (socket) => {
      this.connections++;
      this.#sockets.add(socket);
      socket.on("close", () => this.#sockets.delete(socket));
      socket.on("error", () => undefined);
      if (!this.isMute) socket.write(streamHead);
    });
  }

  static async start(t: TestContext): Promise<Process> {
    const server = createServer();
    server.listen(0, "127.0.0.1");
    await once(server, "listening");
    const address = server.address();
    assert.ok(address !== null && typeof address === "object");
    const process = new Process(server, address.port);
    t.after(() => process.end({ listens: false }));
    return process;
  }

  get url(): string {
    return `http://127.0.0.1:${this.#port}`;
  }

  end({ listens }: { readonly listens: boolean }): void {
    if (!listens && this.#server.listening) this.#server.close();
    for (const socket of this.#sockets) socket.destroy();
  }

  async restart(): Promise<void> {
    this.#server.listen(this.#port, "127.0.0.1");
    await once(this.#server, "listening");
  }
}

async function reach(one: TestPeer, urls: readonly string[]): Promise<void> {
  one.transport.setMember(2n, urls);
  await until("it is reached", () => {
    void one.clock.advance(50);
    return one.isActive(2n);
  });
  await one.clock.advance(livedMs);
}

/** Returns member 2, which reads both streams of `one`. The clock of `one` stands still, so it dials nothing. */
async function startReader(t: TestContext, one: TestPeer): Promise<TestPeer> {
  const two = await TestPeer.start(t, 2n);
  two.transport.setMember(1n, [one.url]);
  await until("it reads both streams", () => two.isActive(1n));
  return two;
}

/** Resolves when member 2 has refused a connection that `one` dialled after the call. */
async function refuseAgain(t: TestContext, one: TestPeer): Promise<void> {
  // The new URL tells this failure from earlier ones.
  const closed = await Process.start(t);
  closed.end({ listens: false });
  one.transport.setMember(2n, [closed.url]);
  await until("it is refused", () => {
    void one.clock.advance(dialRetryLongestMs);
    return one.transport.findFailure?.(2n)?.endsWith(`ECONNREFUSED ${new URL(closed.url).host}`) === true;
  });
}

test("a process that exits is gone at once, and reported once for each exit", async (t) => {
  const one = await TestPeer.start(t, 1n);
  const two = await Process.start(t);
  await reach(one, [two.url]);
  two.end({ listens: false });
  await until("it is gone", () => one.gone.length > 0);
  for (let n = 0; n < 30; n++) await one.clock.advance(100);
  assert.deepEqual(one.gone, [2n]);
  assert.equal(one.logLimiter("peer is gone: all of its URLs refuse connections").length, 1);

  await two.restart();
  await until("it is reached again", () => {
    void one.clock.advance(50);
    return one.isActive(2n);
  });
  await one.clock.advance(livedMs);
  two.end({ listens: false });
  await until("it is gone again", () => one.gone.length === 2);
});

test("a process that restarts and exits between two dials is gone again", async (t) => {
  const one = await TestPeer.start(t, 1n);
  const first = await Process.start(t);
  await reach(one, [first.url]);
  first.end({ listens: false });
  await until("it is gone", () => one.gone.length > 0);

  // It can become the leader in this state, as it sends its messages through the pipeline.
  const second = await startReader(t, one);
  await second.transport.stop();
  await until("it is gone again", () => {
    void one.clock.advance(50);
    return one.gone.length === 2;
  });
  await refuseAgain(t, one);
  assert.deepEqual(one.gone, [2n, 2n]);
});

test("a process that refuses connections is not gone while it reads its streams, or has replaced them", async (t) => {
  const one = await TestPeer.start(t, 1n);
  await refuseAgain(t, one);
  await startReader(t, one);
  await refuseAgain(t, one);
  assert.deepEqual(one.gone, []);
  await startReader(t, one);
  await refuseAgain(t, one);
  assert.deepEqual(one.gone, []);
});

test("a process that refuses connections is not gone before it has closed both streams that it reads", async (t) => {
  const one = await TestPeer.start(t, 1n);
  await refuseAgain(t, one);
  const headers = { "X-Server-From": "2", "X-Raft-To": "1", "X-Etcd-Cluster-ID": "c1", "X-Server-Version": "3.5.17" };
  const streams = ["msgapp", "message"].map((kind) => get(`${one.url}/raft/stream/${kind}/2`, { headers }));
  await Promise.all(streams.map((stream) => once(stream, "response")));
  for (const [closedBefore, stream] of streams.entries()) {
    assert.deepEqual(one.gone, []);
    stream.destroy();
    await until("it is closed", () => {
      return one.logLimiter("lost TCP streaming connection with remote peer").length > closedBefore;
    });
    await refuseAgain(t, one);
  }
  assert.deepEqual(one.gone, [2n]);
});

test("a process with broken streams that still accepts connections is not gone", async (t) => {
  const one = await TestPeer.start(t, 1n);
  const two = await Process.start(t);
  await reach(one, [two.url]);
  two.isMute = true;
  const before = two.connections;
  two.end({ listens: true });
  await until("both streams are dialled again", () => two.connections === before + 2);
  await one.clock.advance(6_000);
  await until("they are given up", () => {
    const failed = one.logLimiter("failed to open a stream of a remote peer");
    return failed.filter(({ fields }) => String(fields?.error).includes("no response")).length === 2;
  });
  assert.deepEqual(one.gone, []);
});

test("a process that can still be reached at another of its URLs is not gone", async (t) => {
  const one = await TestPeer.start(t, 1n);
  const two = await Process.start(t);
  let asked = 0;
  const mute = await listen(t, (socket) => {
    asked++;
    socket.on("error", () => undefined);
  });
  await reach(one, [two.url, mute]);
  two.end({ listens: false });
  await until("the other URL is dialled", () => {
    void one.clock.advance(10);
    return asked >= 2;
  });
  for (let n = 0; n < 20; n++) await one.clock.advance(1_000);
  assert.deepEqual(one.gone, []);
});

test("a process with two URLs is gone once both refuse", async (t) => {
  const one = await TestPeer.start(t, 1n);
  const two = await Process.start(t);
  const other = await Process.start(t);
  await reach(one, [two.url, other.url]);
  two.end({ listens: false });
  other.end({ listens: false });
  await until("it is gone", () => {
    void one.clock.advance(10);
    return one.gone.length > 0;
  });
  assert.deepEqual(one.gone, [2n]);
});

import { closeSync, openSync } from "node:fs";
import type { Socket } from "node:net";
import type { Duplex } from "node:stream";
import { deserialize } from "node:v8";
import { Worker } from "node:worker_threads";
import type { Clock } from "../base/index.ts";
import type { AcceptorState, TlsAcceptor } from "../tls/index.ts";
import { Channel, createChannelEnds } from "./channel.ts";
import { ioCode } from "./io-code.ts";
import { exitMaxMs } from "./limits.ts";
import { type Opened, type Posted, type Rejected, ToMain, ToThread, type Transport } from "./messages.ts";
import { ThreadSocket } from "./thread-socket.ts";

export interface ThreadDeps {
  /** Gets each connection, after its handshake if it uses TLS. */
  readonly accept: (socket: Duplex) => void;
  readonly tls: TlsAcceptor | undefined;
  readonly clock: Clock;
}

interface ThreadOptions extends ThreadDeps {
  /** Called when the thread's last connection has closed. */
  readonly onIdle: () => void;
  /** Called if the thread exits without a call of `stop`. Its connections are already closed by then. */
  readonly onCrash: (error: unknown) => void;
}

const idMax = 2 ** 31 - 1;

/** One I/O thread, as the main thread sees it. */
export class IoThread {
  readonly #options: ThreadOptions;
  readonly #worker: Worker;
  readonly #channel: Channel;
  /** The thread's connections by ID. The value is undefined until the thread has sent `opened`. */
  readonly #sockets = new Map<number, ThreadSocket | undefined>();
  readonly #exited = Promise.withResolvers<void>();
  #lastId = 0;
  #isStopping = false;

  /** @throws {Error} if the system has no resources for a thread */
  constructor(options: ThreadOptions) {
    this.#options = options;
    const [own, other] = createChannelEnds();
    this.#worker = new Worker(ioCode, { name: "io", eval: typeof ioCode === "string", workerData: other });
    this.#channel = new Channel(own, {
      onMessage: (kind, id, payload) => this.#onMessage(kind, id, payload),
      // The thread is woken right away, so that responses do not wait for the rest of the event loop iteration.
      afterBatch: process.nextTick,
    });
    let failure: unknown;
    this.#worker.on("error", (error) => {
      failure = error;
    });
    this.#worker.on("exit", (code) => this.#onExit(failure ?? new Error(`exit code ${code}`)));
  }

  /** The number of the thread's connections, including those that are still in their TLS handshake. */
  get connections(): number {
    return this.#sockets.size;
  }

  /** Sets the TLS state for the handshakes of all sockets that are passed to the thread afterwards. */
  useTls(state: AcceptorState): void {
    this.#worker.postMessage({ kind: "tls", state } satisfies Posted);
  }

  /** @throws {Error} if the socket cannot be moved; it may be destroyed then */
  take(socket: Socket, transport: Transport): void {
    // This throws if no descriptor is free. Moving a socket needs a second descriptor, and without one Node reports no
    // error and never closes the socket.
    closeSync(openSync("/", "r"));
    do this.#lastId = (this.#lastId % idMax) + 1;
    while (this.#sockets.has(this.#lastId));
    const id = this.#lastId;
    this.#worker.postMessage({ kind: "socket", id, socket, transport } satisfies Posted, [socket as never]);
    this.#sockets.set(id, undefined);
  }

  /** Stops the thread and closes its connections. Pending output is sent only if the kernel accepts it immediately. */
  async stop(): Promise<void> {
    this.#isStopping = true;
    this.#channel.send(ToThread.exit, 0);
    const timer = this.#options.clock.after(exitMaxMs, () => void this.#worker.terminate());
    await this.#exited.promise;
    timer.cancel();
  }

  #onMessage(kind: number, id: number, payload: Buffer): void {
    if (kind === ToMain.opened) {
      this.#open(id, deserialize(payload) as Opened);
    } else if (kind === ToMain.rejected) {
      const { remote, reason } = deserialize(payload) as Rejected;
      this.#options.tls?.logRejection(remote, reason);
    } else {
      this.#sockets.get(id)?.receive(kind, payload);
      if (kind === ToMain.closed && this.#sockets.delete(id) && this.#sockets.size === 0) this.#options.onIdle();
    }
  }

  #open(id: number, opened: Opened): void {
    const { tls, accept } = this.#options;
    const socket = new ThreadSocket(this.#channel, { id, ...opened });
    this.#sockets.set(id, socket);
    if (opened.client === undefined || tls?.admit(socket, opened.client)) accept(socket);
    else socket.destroy();
  }

  #onExit(error: unknown): void {
    this.#channel.close();
    for (const socket of this.#sockets.values()) socket?.destroy();
    this.#sockets.clear();
    this.#exited.resolve();
    if (!this.#isStopping) this.#options.onCrash(error);
  }
}

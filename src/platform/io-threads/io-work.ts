// Runs in I/O threads, which own the sockets of clients and their TLS. `io-thread.ts` starts them.
import type { Socket } from "node:net";
import { serialize } from "node:v8";
import { parentPort, workerData } from "node:worker_threads";
import { findDescriptor } from "../base/index.ts";
import { RealClock } from "../host/index.ts";
import { AcceptorCopy, type AcceptorState, acceptPlainOrTls, type TlsClient } from "../tls/index.ts";
import { Channel, type ChannelEnd } from "./channel.ts";
import { type Opened, type Posted, type Rejected, ToMain, ToThread } from "./messages.ts";
import { Relay } from "./relay.ts";

const clock = new RealClock();
const relays = new Map<number, Relay>();
let acceptor: AcceptorCopy | undefined;

const channel = new Channel(workerData as ChannelEnd, {
  onMessage(kind, id, payload) {
    // In a worker, `process.exit` ends only the thread. It is deferred so that earlier output is written first.
    if (kind === ToThread.exit) clock.soon(() => clock.soon(() => process.exit(0)));
    else relays.get(id)?.receive(kind, payload);
  },
  // The main thread is woken once per iteration, after all readable sockets have been read.
  afterBatch: setImmediate,
});

function useTls(state: AcceptorState): void {
  acceptor?.update(state);
  acceptor ??= new AcceptorCopy(state, {
    clock,
    onRejected: (remote, reason) => channel.send(ToMain.rejected, 0, serialize({ remote, reason } satisfies Rejected)),
  });
}

function accept({ id, socket: raw, transport }: Extract<Posted, { kind: "socket" }>): void {
  const open = (socket: Socket, client?: TlsClient): void => {
    const { localAddress, localPort, remoteAddress, remotePort } = socket;
    const opened: Opened = {
      addresses: { localAddress, localPort, remoteAddress, remotePort },
      descriptor: findDescriptor(socket),
      client,
    };
    channel.send(ToMain.opened, id, serialize(opened));
    relays.set(id, new Relay(socket, { id, channel, clock }));
    if (socket === raw) return;
    // A TLS socket may still emit events after the one below it has closed.
    raw.off("close", onClose);
    socket.on("close", onClose);
  };
  const onClose = (): void => {
    relays.delete(id);
    channel.send(ToMain.closed, id);
  };
  const secure = (socket: Socket): void => acceptor!.accept(socket, open);
  raw.on("close", onClose);
  if (transport === "plain") open(raw);
  else if (transport === "tls") secure(raw);
  else acceptPlainOrTls(raw, { clock, plain: open, secure });
}

parentPort?.on("message", (posted: Posted) => {
  if (posted.kind === "tls") useTls(posted.state);
  else accept(posted);
});
// A lost message must crash the thread. If it was a TLS update, a replaced CA would otherwise remain trusted.
parentPort?.on("messageerror", (error) => {
  throw error;
});

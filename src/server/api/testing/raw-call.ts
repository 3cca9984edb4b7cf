// Calls a method with one request, at the level of frames and on virtual time.

import { ManualClock } from "../../../platform/base/testing/manual-clock.ts";
import { Metrics } from "../../../platform/host/index.ts";
import { createGrpcServer, type ServiceMethod } from "../../../wire/grpc/index.ts";
import type { HeaderPair } from "../../../wire/http2/index.ts";
import { Flag, FrameType, frame, RawClient, uint32Bytes } from "../../../wire/http2/testing/raw-client.ts";
import type { Member } from "../../core/index.ts";
import { Gate } from "../gate.ts";
import { guardMethods } from "../guard-methods.ts";

const silent = { debug() {}, info() {}, warn() {}, error() {} };

/** Lets everything pass, like a voter with a leader. */
export function openGate(): Gate {
  const member = {
    status: { isLearner: false },
    raft: { leader: 7n },
    users: { isAuthEnabled: false },
  } as unknown as Member;
  return new Gate({ member, metrics: new Metrics().etcd });
}

/** Calls the method that `make` returns. */
export function callOnce(
  make: (clock: ManualClock) => ServiceMethod,
  request: Buffer = Buffer.alloc(0),
  { gate = openGate(), headers = [] as readonly HeaderPair[] } = {},
) {
  const clock = new ManualClock();
  const client = new RawClient();
  const server = createGrpcServer({ clock, logger: silent, maxReceiveBytes: 1000 });
  const method = make(clock);
  server.addService(guardMethods([method], gate));
  server.accept(client.serverSide);
  client.begin();
  client.write(
    client.headersFrame(1, Flag.endHeaders, [
      [":method", "POST"],
      [":scheme", "http"],
      [":path", method.shape.path],
      ["content-type", "application/grpc"],
      ["te", "trailers"],
      ...headers,
    ]),
    frame(FrameType.data, Flag.endStream, 1, Buffer.concat([Buffer.from([0]), uint32Bytes(request.length), request])),
  );
  return { clock, client };
}

/** Lets the server send everything at once. */
export function openWindows(client: RawClient): void {
  for (const stream of [0, 1]) {
    client.write(frame(FrameType.windowUpdate, 0, stream, uint32Bytes(2 ** 30)));
  }
}

/** The trailers with the status of the call. */
export async function statusOf(client: RawClient): Promise<string[]> {
  await client.frameWhere((seen) => seen.type === FrameType.headers && (seen.flags & Flag.endStream) !== 0);
  const heads = client.received.filter((seen) => seen.type === FrameType.headers);
  return heads.flatMap((seen) => client.fieldsOf(seen)).filter((line) => line.startsWith("grpc-"));
}

/** What the client has received so far. */
export function messagesOf<Message>(
  client: RawClient,
  codec: { decode(bytes: Buffer, start: number, end: number): Message },
): Message[] {
  const data = client.received.filter((seen) => seen.type === FrameType.data);
  const bytes = Buffer.concat(data.map(({ payload }) => payload));
  const messages: Message[] = [];
  for (let at = 0; at < bytes.length;) {
    const end = at + 5 + bytes.readUInt32BE(at + 1);
    messages.push(codec.decode(bytes, at + 5, end));
    at = end;
  }
  return messages;
}

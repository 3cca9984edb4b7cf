// Sends a fuzzer's request byte for byte, without a client library that would correct it.
import { connect } from "node:net";
import {
  clientPreface,
  Flag,
  FrameReader,
  FrameType,
  HpackEncoder,
  SettingId,
} from "../../../../src/wire/http2/index.ts";
import { encodeSettings } from "../../../../src/wire/http2/settings.ts";
import { frame, uint32Bytes } from "../../../../src/wire/http2/testing/raw-client.ts";
import type { FuzzRequest } from "./inputs.ts";

/**
 * Requests that may rightly wait for ever. Their client disconnects soon, which is an input too; no assertion depends
 * on that time.
 */
const endless = /lock|campaign|observe|watch|wait=|raft\/stream/i;
const abandonAfterMs = 100;
/** Any other request must end, with a response or a closed connection. */
const hangMs = 30_000;
const frameBytes = 16_384;
const windowBytes = 2 ** 30;

/** @returns whether the server sent a response @throws {Error} if the request hangs */
export function send(endpoint: string, request: FuzzRequest): Promise<boolean> {
  const [host, port] = endpoint.split(":");
  const socket = connect(Number(port), host!).on("error", () => undefined);
  const { promise, resolve, reject } = Promise.withResolvers<boolean>();
  const mayWait = request.protocol === "websocket" || endless.test(request.path);
  const giveUp = (): void => {
    if (!mayWait)
      reject(new Error(`no response to ${JSON.stringify({ ...request, body: request.body.toString("hex") })}`));
    socket.destroy();
  };
  const timer = setTimeout(giveUp, mayWait ? abandonAfterMs : hangMs);
  let hasResponse = false;
  if (request.protocol === "http2") {
    const onFrame = (type: number, flags: number, streamId: number): boolean => {
      hasResponse ||= streamId === 1;
      if (streamId === 1 && (type === FrameType.rstStream || (flags & Flag.endStream) !== 0)) socket.destroy();
      return true;
    };
    const reader = new FrameReader({ onFrame }, frameBytes);
    socket.on("data", (bytes: Buffer) => {
      // The peer port and metrics ports speak only HTTP/1.1.
      if (bytes.toString("latin1", 0, 5) !== "HTTP/") reader.push(bytes);
    });
    socket.write(http2Bytes(request));
  } else {
    socket.on("data", () => {
      hasResponse = true;
    });
    socket.write(request.protocol === "http1" ? http1Bytes(request) : websocketBytes(request));
  }
  socket.on("close", () => {
    clearTimeout(timer);
    resolve(hasResponse);
  });
  return promise;
}

function http2Bytes({ method, path, headers, body }: FuzzRequest): Buffer {
  const block = new HpackEncoder(0).encode([
    [":method", method],
    [":scheme", "http"],
    [":authority", "localhost"],
    [":path", path],
    ...headers,
  ]);
  const frames = [
    clientPreface,
    frame(FrameType.settings, 0, 0, encodeSettings([[SettingId.initialWindowSize, windowBytes]])),
    frame(FrameType.windowUpdate, 0, 0, uint32Bytes(windowBytes)),
    frame(FrameType.headers, 0, 1, Buffer.from(block.subarray(0, frameBytes))),
    frame(FrameType.continuation, Flag.endHeaders, 1, Buffer.from(block.subarray(frameBytes))),
  ];
  for (let at = 0; at <= body.length; at += frameBytes) {
    const flags = at + frameBytes > body.length ? Flag.endStream : 0;
    frames.push(frame(FrameType.data, flags, 1, body.subarray(at, at + frameBytes)));
  }
  return Buffer.concat(frames);
}

function headBytes({ method, path, headers }: FuzzRequest, more: readonly string[]): Buffer {
  const fields = headers.map(([name, value]) => `${name}: ${value}`);
  return Buffer.from(
    [`${method} ${path} HTTP/1.1`, "Host: localhost", ...fields, ...more, "", ""].join("\r\n"),
    "latin1",
  );
}

function http1Bytes(request: FuzzRequest): Buffer {
  return Buffer.concat([
    headBytes(request, [`Content-Length: ${request.body.length}`, "Connection: close"]),
    request.body,
  ]);
}

/** The handshake, and the body as one binary message with a mask of zeros. */
function websocketBytes(request: FuzzRequest): Buffer {
  const upgrade = [
    "Connection: Upgrade",
    "Upgrade: websocket",
    "Sec-WebSocket-Version: 13",
    `Sec-WebSocket-Key: ${"A".repeat(22)}==`,
  ];
  const body = request.body.subarray(0, 0xffff);
  const header = Buffer.from([0x82, 0x80 | 126, body.length >> 8, body.length & 0xff, 0, 0, 0, 0]);
  return Buffer.concat([headBytes({ ...request, method: "GET" }, upgrade), header, body]);
}

// Unary calls of the proxy itself, over the connection that it shares among clients.
import type { Clock } from "../../../platform/base/index.ts";
import { ErrorCode, type Http2ClientConnection, type ResponseHead } from "../../../wire/http2/index.ts";
import type { Codec, MethodDescriptor } from "../../../wire/protobuf/index.ts";
import { upstreamLimits } from "../limits.ts";

/** The member answered with an error. */
export class RejectionError extends Error {
  override readonly name = "RefusalError";
  /** gRPC's status code. */
  readonly code: number;

  constructor(code: number, message: string) {
    super(message);
    this.code = code;
  }
}

interface Question<Request, Response> {
  readonly method: MethodDescriptor<Request, Response>;
  readonly request: Request;
  /** The value of `via`, by which this proxy recognizes itself. */
  readonly via: string;
  readonly authority: string;
  readonly clock: Clock;
}

const prefixBytes = 5;

/** @throws {RejectionError} @throws {Error} without a response in time */
export function ask<Request, Response>(
  connection: Http2ClientConnection,
  { method, request, via, authority, clock }: Question<Request, Response>,
): Promise<Response> {
  return new Promise((resolve, reject) => {
    const chunks: Buffer[] = [];
    let bytes = 0;
    const giveUp = (reason: string): void => {
      timer.cancel();
      stream.reset(ErrorCode.cancel);
      reject(new Error(reason));
    };
    const timer = clock.after(upstreamLimits.responseMs, () =>
      giveUp(`no answer within ${upstreamLimits.responseMs} ms`),
    );
    const finish = (head: ResponseHead): void => {
      timer.cancel();
      const code = Number(head.get("grpc-status") ?? 2);
      if (code === 0) {
        try {
          resolve(decoded(method.response, Buffer.concat(chunks)));
        } catch (error) {
          reject(error);
        }
      } else reject(new RejectionError(code, messageOf(head)));
    };
    const stream = connection.request(
      [
        [":method", "POST"],
        [":scheme", connection.peer.isEncrypted ? "https" : "http"],
        [":path", method.path],
        [":authority", authority],
        ["content-type", "application/grpc"],
        ["te", "trailers"],
        ["via", via],
      ],
      {
        onHead(head, isLast) {
          if (isLast) finish(head);
        },
        onData(chunk, start, end) {
          bytes += end - start;
          stream.consume(end - start);
          if (bytes <= upstreamLimits.responseBytesMax) chunks.push(chunk.subarray(start, end));
          else giveUp(`the answer is over ${upstreamLimits.responseBytesMax} bytes`);
        },
        onReset() {
          timer.cancel();
          reject(new Error("the connection was lost"));
        },
        onTrailers() {},
        onDrain() {},
      },
      false,
    );
    const message = method.request.encode(request);
    const prefix = Buffer.alloc(prefixBytes);
    prefix.writeUInt32BE(message.length, 1);
    stream.sendPieces([prefix, message]);
    stream.finish();
  });
}

function messageOf(head: ResponseHead): string {
  const text = head.get("grpc-message") ?? "";
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}

/** @throws {Error} if it is not one whole message */
function decoded<Response>(codec: Codec<Response>, body: Buffer): Response {
  if (body.length < prefixBytes || body[0] !== 0) throw new Error("the answer has no message");
  const end = prefixBytes + body.readUInt32BE(1);
  if (end > body.length) throw new Error("the answer is cut off");
  return codec.decode(body.subarray(prefixBytes, end));
}

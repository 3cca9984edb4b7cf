// Unary calls of the proxy itself, over the connection that it shares among clients.
import { startUnaryCall } from "../../../client/light/index.ts";
import type { Clock } from "../../../platform/base/index.ts";
import type { Http2ClientConnection } from "../../../wire/http2/index.ts";
import type { MethodDescriptor } from "../../../wire/protobuf/index.ts";
import { upstreamLimits } from "../limits.ts";

/** The member returned an error. */
export class RejectionError extends Error {
  override readonly name = "RejectionError";
  /** gRPC's status code. */
  readonly code: number;

  constructor(code: number, message: string) {
    super(message);
    this.code = code;
  }
}

interface OwnCall<Request, Response> {
  readonly method: MethodDescriptor<Request, Response>;
  readonly request: Request;
  /** The value of `via`, by which this proxy recognizes itself. */
  readonly via: string;
  readonly authority: string;
  readonly clock: Clock;
}

/** @throws {RejectionError} @throws {Error} without a valid response in time */
export async function callMember<Request, Response>(
  connection: Http2ClientConnection,
  { method, request, via, authority, clock }: OwnCall<Request, Response>,
): Promise<Response> {
  const { responseMs, responseBytesMax: receiveBytesMax } = upstreamLimits;
  const message = method.request.encode(request);
  const call = { authority, path: method.path, metadata: [["via", via]] as const, message, receiveBytesMax };
  const response = await new Promise<Buffer>((resolve, reject) => {
    const cancel = startUnaryCall(connection, call, (outcome) => {
      timer.cancel();
      if (outcome.kind === "message") resolve(outcome.message);
      else if (outcome.kind === "status") reject(new RejectionError(outcome.error.code, outcome.error.message));
      else reject(outcome.kind === "invalid" ? outcome.error : new Error("the connection was lost"));
    });
    const timer = clock.after(responseMs, () => {
      cancel();
      reject(new Error(`no response within ${responseMs} ms`));
    });
  });
  return method.response.decode(response);
}

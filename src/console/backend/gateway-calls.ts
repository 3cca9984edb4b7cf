import { Readable } from "node:stream";
import { type StatusCode, StatusError } from "../../wire/grpc/index.ts";
import { gatewayRoutes, type HttpHandler } from "../../wire/http/index.ts";
import { formatMessage, readMessage } from "../../wire/json/index.ts";
import type { AnyCodec, AnyMessage, MethodDescriptor } from "../../wire/protobuf/index.ts";
import type { Visitor } from "./console-handler.ts";

const pathsByMethod = new Map(gatewayRoutes.entries().map(([path, method]) => [method.path, path]));

interface GatewayCall<Request, Response> {
  readonly method: MethodDescriptor<Request, Response>;
  /** @default an empty request */
  readonly request?: Request;
  readonly visitor: Visitor;
}

/**
 * Calls a method through the gateway with the visitor's permissions. Token, limits and audit logging apply as for any
 * other call. For small responses only.
 * @throws {StatusError}
 */
export async function callGateway<Request extends AnyMessage, Response extends AnyMessage>(
  gateway: HttpHandler,
  { method, request, visitor }: GatewayCall<Request, Response>,
): Promise<Response> {
  const json = request ? formatMessage(method.request as unknown as AnyCodec, method.request.encode(request)) : "{}";
  const body = Readable.from([Buffer.from(json)]);
  const call = { ...visitor.request, method: "POST", path: pathsByMethod.get(method.path)!, body };
  const { status, body: responseBody } = await gateway(call);
  const text = await readBody(responseBody);
  if (status !== 200) {
    const { code, message } = JSON.parse(text) as { code: StatusCode; message?: string };
    throw new StatusError(code, message ?? "");
  }
  const steps = readMessage(method.response, Buffer.from(text));
  for (;;) {
    const step = steps.next();
    if (step.done) return step.value;
  }
}

async function readBody(body: string | Buffer | AsyncIterable<string | Buffer>): Promise<string> {
  if (typeof body === "string" || Buffer.isBuffer(body)) return String(body);
  let text = "";
  for await (const piece of body) text += piece;
  return text;
}

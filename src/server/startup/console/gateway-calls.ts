import { Readable } from "node:stream";
import type { Visitor } from "../../../console/index.ts";
import { type StatusCode, StatusError } from "../../../wire/grpc/index.ts";
import type { HttpHandler } from "../../../wire/http/index.ts";
import { readMessage } from "../../../wire/json/index.ts";
import type { AnyMessage, Codec } from "../../../wire/protobuf/index.ts";

/**
 * Calls this member through the gateway with the visitor's permissions. Token, limits and audit logging apply as for
 * any other call. For small responses only.
 * @param path - below /v3/
 * @throws {StatusError}
 */
export async function callGateway<Response extends AnyMessage>(
  gateway: HttpHandler,
  { path, response }: { readonly path: string; readonly response: Codec<Response> },
  { request }: Visitor,
): Promise<Response> {
  const body = Readable.from([Buffer.from("{}")]);
  const call = { ...request, method: "POST", path: `/v3/${path}`, body };
  const { status, body: responseBody } = await gateway(call);
  const text = await readBody(responseBody);
  if (status !== 200) {
    const { code, message } = JSON.parse(text) as { code: StatusCode; message?: string };
    throw new StatusError(code, message ?? "");
  }
  const steps = readMessage(response, Buffer.from(text));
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

// The v3 API as JSON over HTTP, compatible with grpc-gateway in upstream etcd 3.7. Requests and responses are JSON objects. Streaming
// methods accept several requests in the body and return a line `{"result": ...}` per response.
import type { Readable } from "node:stream";
import { type Clock, EtcdError, etcdError } from "../../../base/index.ts";
import {
  type LocalCall,
  type LocalCalls,
  Metadata,
  parseTimeoutMs,
  StatusCode,
  StatusError,
} from "../../../wire/grpc/index.ts";
import type { HeaderField } from "../../../wire/http2/index.ts";
import { JsonError, readMessage } from "../../../wire/json/index.ts";
import type { MethodDescriptor } from "../../../wire/protobuf/index.ts";
import {
  type HttpAnswer,
  type HttpHandler,
  type HttpRequest,
  textAnswer,
} from "../http-handler.ts";
import { answersBytesMax, jsonBytesPerMessageByte, pieceBytes } from "../limits.ts";
import { escapedForHtml, messageText, unhurried } from "./answer-text.ts";
import { errorAnswer, errorText, httpStatusOf } from "./errors.ts";
import { jsonValues } from "./json-values.ts";
import { routes } from "./routes.ts";

interface GatewayOptions {
  readonly calls: LocalCalls;
  readonly clock: Clock;
  /** Largest request message, encoded. */
  readonly receiveBytesMax: number;
  /** Whether authentication is enabled. */
  isAuthEnabled(): boolean;
}

const answerHeaders = {
  "Content-Type": "application/json",
  "Grpc-Metadata-Content-Type": "application/grpc",
};

export function jsonGateway(given: GatewayOptions): HttpHandler {
  const options = { ...given, held: new HeldAnswers() };
  return async (request) => {
    const refusal = refuseCertificate(request, options);
    if (refusal !== undefined) return refusal;
    try {
      return await new GatewayCall(methodFor(request), request, options).answer();
    } catch (error) {
      if (error instanceof StatusError) return errorAnswer(error);
      if (error instanceof EtcdError)
        return errorAnswer({ code: error.code as StatusCode, message: error.message });
      if (error instanceof JsonError) {
        return errorAnswer({ code: StatusCode.invalidArgument, message: error.message });
      }
      if (isCutOff(request.body)) return nobodyThere;
      throw error;
    }
  };
}

/** For clients that have disconnected. */
const nobodyThere: HttpAnswer = { status: 499, headers: {}, body: "" };

/** The client has disconnected before the end of its request. */
function isCutOff(body: Readable): boolean {
  return body.destroyed && !body.readableEnded;
}

/** The gateway ignores names in certificates. Upstream refuses such requests, so that nobody relies on the name. */
function refuseCertificate(
  { isTls, peer }: HttpRequest,
  { isAuthEnabled }: GatewayOptions,
): HttpAnswer | undefined {
  if (!isTls || !isAuthEnabled() || !peer.certificate()?.subject?.CN) return undefined;
  return textAnswer(
    400,
    "CommonName of client sending a request against gateway will be ignored and not used as expected\n",
  );
}

/** @throws {StatusError} */
function methodFor({ method, path, headers }: HttpRequest): MethodDescriptor {
  const route = routes.get(decodedPath(path));
  if (route === undefined) throw new StatusError(StatusCode.notFound, "Not Found");
  const isForm = headers.get("content-type") === "application/x-www-form-urlencoded";
  const override = isForm ? headers.get("x-http-method-override") : undefined;
  if (method !== "POST" || (override !== undefined && override.toUpperCase() !== "POST")) {
    throw new StatusError(StatusCode.unimplemented, "Method Not Allowed");
  }
  return route;
}

function decodedPath(path: string): string {
  try {
    return decodeURIComponent(path);
  } catch {
    throw new StatusError(StatusCode.invalidArgument, "Bad Request");
  }
}

class GatewayCall {
  readonly #method: MethodDescriptor;
  readonly #request: HttpRequest;
  readonly #options: GatewayOptions & { readonly held: HeldAnswers };

  constructor(
    method: MethodDescriptor,
    request: HttpRequest,
    options: GatewayOptions & { readonly held: HeldAnswers },
  ) {
    this.#method = method;
    this.#request = request;
    this.#options = options;
  }

  /** @throws {StatusError | JsonError} */
  async answer(): Promise<HttpAnswer> {
    const { clock, receiveBytesMax } = this.#options;
    const timeoutMs = timeoutOf(this.#request);
    const values = jsonValues(this.#request.body, {
      valueBytesMax: receiveBytesMax * jsonBytesPerMessageByte,
      clock,
    });
    const first = await values.next();
    const isStreaming = this.#method.requestStream;
    const message = first.done && isStreaming ? undefined : await this.#encoded(first.value);
    const call = this.#begin(timeoutMs);
    if (message === undefined) call.finishRequests();
    else if (!isStreaming) void call.send(message, { isLast: true });
    else void this.#sendAll(call, message, values);
    return this.#method.responseStream ? this.#stream(call) : this.#whole(call);
  }

  #begin(timeoutMs: number | undefined): LocalCall {
    const { peer } = this.#request;
    const metadata = metadataOf(this.#request);
    const call = this.#options.calls.begin(this.#method.path, { metadata, timeoutMs, peer });
    if (call === undefined) throw new StatusError(StatusCode.unimplemented, "Not Implemented");
    this.#request.onGone(() => call.cancel());
    return call;
  }

  /** @param value - undefined for an empty body, which stands for an empty message */
  async #encoded(value: Buffer | undefined): Promise<Buffer> {
    const { request } = this.#method;
    const { clock } = this.#options;
    return request.encode(
      value === undefined ? request.create() : await unhurried(readMessage(request, value), clock),
    );
  }

  /** After an invalid request the rest of the body is ignored and the stream continues, as in upstream etcd. */
  async #sendAll(call: LocalCall, first: Buffer, more: AsyncIterable<Buffer>): Promise<void> {
    try {
      await call.send(first, { isLast: false });
      for await (const value of more) {
        await call.send(await this.#encoded(value), { isLast: false });
      }
    } catch (error) {
      const isTheirs = error instanceof JsonError || error instanceof StatusError;
      if (!isTheirs && !isCutOff(this.#request.body)) throw error;
    }
    call.finishRequests();
  }

  async #whole(call: LocalCall): Promise<HttpAnswer> {
    const message = await call.next();
    if (message === undefined) return nobodyThere;
    // Throws if the call failed after its response.
    await call.next();
    const { clock, held } = this.#options;
    const text = messageText(this.#method.response, message, clock);
    if (message.length > pieceBytes) {
      const body = releasing(text, held.hold(message.length));
      return { status: 200, headers: answerHeaders, body };
    }
    let body = "";
    for await (const piece of text) body += piece;
    return { status: 200, headers: answerHeaders, body };
  }

  async #stream(call: LocalCall): Promise<HttpAnswer> {
    try {
      const first = await call.next();
      if (first === undefined) return { status: 200, headers: {}, body: nothing() };
      return { status: 200, headers: answerHeaders, body: this.#lines(call, first) };
    } catch (error) {
      if (!(error instanceof StatusError)) throw error;
      const headers = { "Content-Type": "application/json" };
      return { status: httpStatusOf(error.code), headers, body: errorLine(error) };
    }
  }

  async *#lines(call: LocalCall, first: Buffer): AsyncGenerator<string, void> {
    const { response } = this.#method;
    try {
      for (let next: Buffer | undefined = first; next !== undefined; next = await call.next()) {
        let before = '{"result":';
        for await (const text of messageText(response, next, this.#options.clock)) {
          yield before + escapedForHtml(text);
          before = "";
        }
        yield "}\n";
      }
    } catch (error) {
      if (!(error instanceof StatusError)) throw error;
      yield errorLine(error);
    } finally {
      call.cancel();
    }
  }
}

/** An empty chunked body. */
async function* nothing(): AsyncGenerator<string, void> {}

async function* releasing(
  text: AsyncIterable<string>,
  release: () => void,
): AsyncGenerator<string, void> {
  try {
    yield* text;
  } finally {
    release();
  }
}

function errorLine(error: StatusError): string {
  return `{"error":${escapedForHtml(errorText(error))}}\n`;
}

/** `Grpc-Metadata-X: y` becomes the metadata `x: y`. */
function metadataOf({ headers }: HttpRequest): Metadata {
  const prefix = "grpc-metadata-";
  // Marks the call as coming from a gateway, like upstream's: then the name in the certificate is not a user.
  const accept = { name: "grpcgateway-accept", value: headers.get("accept") ?? "" };
  const fields: HeaderField[] = [{ ...accept, flaw: undefined }];
  for (const [name, value] of headers) {
    if (name === "authorization") fields.push({ name, value, flaw: undefined });
    else if (name.startsWith(prefix))
      fields.push({ name: name.slice(prefix.length), value, flaw: undefined });
  }
  return new Metadata(fields);
}

/** @throws {StatusError} */
function timeoutOf({ headers }: HttpRequest): number | undefined {
  const text = headers.get("grpc-timeout");
  if (text === undefined || text === "") return undefined;
  const timeoutMs = parseTimeoutMs(text);
  if (timeoutMs === undefined) {
    throw new StatusError(StatusCode.invalidArgument, `invalid grpc-timeout: ${text}`);
  }
  return timeoutMs === 0 ? undefined : timeoutMs;
}

/** Limits the memory of encoded responses whose JSON clients are still reading. */
class HeldAnswers {
  #bytes = 0;

  /**
   * @returns a function to call once, when the response is no longer needed
   * @throws {EtcdError} if the limit is exceeded. A single response is always allowed.
   */
  hold(bytes: number): () => void {
    if (this.#bytes > 0 && this.#bytes + bytes > answersBytesMax) {
      throw etcdError("RequestTooManyRequests");
    }
    this.#bytes += bytes;
    return () => {
      this.#bytes -= bytes;
    };
  }
}

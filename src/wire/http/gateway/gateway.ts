// The v3 API as JSON over HTTP, compatible with grpc-gateway in upstream etcd 3.7. Requests and responses are JSON
// objects. Streaming methods accept several requests in the body and return a line `{"result": ...}` per response.
import { type Clock, EtcdError, freeBuffer } from "../../../platform/base/index.ts";
import {
  type LocalCall,
  type LocalCalls,
  type LocalResponse,
  Metadata,
  parseTimeoutMs,
  StatusCode,
  StatusError,
} from "../../grpc/index.ts";
import type { HeaderField } from "../../http2/index.ts";
import { JsonError } from "../../json/index.ts";
import type { MethodDescriptor } from "../../protobuf/index.ts";
import { browserFields } from "../browser-rules.ts";
import {
  type HttpHandler,
  type HttpRequest,
  type HttpResponse,
  isAborted,
  isWhole,
  textResponse,
} from "../http-handler.ts";
import { pieceBytes } from "../limits.ts";
import { intermediaryField } from "../proxy-protocol.ts";
import { holdBody } from "../read-chunk.ts";
import { errorResponse, errorText, toHttpStatus } from "./errors.ts";
import { RequestDecoder, type RequestMessages } from "./request-decoder.ts";
import { escapedForHtml, largeText, smallText } from "./response-text.ts";
import { routes } from "./routes.ts";

interface GatewayOptions {
  readonly calls: LocalCalls;
  readonly clock: Clock;
  /** Largest request message, encoded. */
  readonly receiveBytesMax: number;
  /** Whether authentication is enabled. */
  isAuthEnabled(): boolean;
  /** `--grpc-gateway-cert-auth` */
  readonly acceptsCertificateUsers?: boolean;
}

interface CallOptions extends GatewayOptions {
  readonly decoder: RequestDecoder;
}

const responseHeaders = { "Content-Type": "application/json", "Grpc-Metadata-Content-Type": "application/grpc" };

export function jsonGateway(options: GatewayOptions): HttpHandler {
  const shared = { ...options, decoder: new RequestDecoder(options) };
  return (request) => new GatewayCall(request, shared).respond();
}

/** The response for a client that has already disconnected. */
const clientClosedResponse: HttpResponse = { status: 499, headers: {}, body: "" };

/** Converts an error to a gRPC status. Returns undefined for an unexpected error. */
function findStatus(error: unknown): Pick<StatusError, "code" | "message"> | undefined {
  if (error instanceof StatusError) return error;
  if (error instanceof EtcdError) return { code: error.code as StatusCode, message: error.message };
  if (error instanceof JsonError) return { code: StatusCode.invalidArgument, message: error.message };
  return undefined;
}

/**
 * By default, the gateway ignores the CN of a client certificate. Upstream rejects such requests, so that no client
 * relies on the CN.
 */
function rejectCertificate({ isTls, peer }: HttpRequest, options: GatewayOptions): HttpResponse | undefined {
  if (!isTls || options.acceptsCertificateUsers || !options.isAuthEnabled() || !peer.commonNames[0]) return undefined;
  return textResponse(
    400,
    "CommonName of client sending a request against gateway will be ignored and not used as expected\n",
  );
}

/** @throws {StatusError} */
function methodFor({ method, path, headers }: HttpRequest): MethodDescriptor {
  const route = routes.get(path) ?? routes.get(decodedPath(path));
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
  readonly #request: HttpRequest;
  readonly #options: CallOptions;
  #call: LocalCall | undefined;

  constructor(request: HttpRequest, options: CallOptions) {
    this.#request = request;
    this.#options = options;
  }

  async respond(): Promise<HttpResponse> {
    const rejection = rejectCertificate(this.#request, this.#options);
    if (rejection !== undefined) {
      this.#reportRejection(StatusCode.invalidArgument);
      return rejection;
    }
    try {
      const response = await this.#run(methodFor(this.#request));
      const release = (): void => this.#call?.cancel();
      const { body } = response;
      if (!isWhole(body)) return { ...response, body: releasing(body, release), release };
      release();
      return response;
    } catch (error) {
      const status = findStatus(error);
      const isGone = isAborted(this.#request.body);
      if (this.#call !== undefined) this.#call.cancel();
      else this.#reportRejection(status?.code ?? (isGone ? StatusCode.cancelled : StatusCode.unknown));
      if (status !== undefined) return errorResponse(status);
      if (isGone) return clientClosedResponse;
      throw error;
    }
  }

  #reportRejection(code: StatusCode): void {
    const { path, peer } = this.#request;
    const metadata = buildMetadata(this.#request, this.#options);
    this.#options.calls.reject({ path: routes.get(path)?.path ?? path, metadata, peer, code });
  }

  /** @throws {StatusError | JsonError} */
  async #run(method: MethodDescriptor): Promise<HttpResponse> {
    const timeoutMs = parseTimeout(this.#request);
    const messages = this.#options.decoder.messages(this.#request, method.request);
    const first = await messages.next();
    const call = this.#begin(method, timeoutMs);
    // An empty body stands for an empty message.
    if (!method.requestStream)
      void call.send(first ?? method.request.encode(method.request.create()), { isLast: true });
    else if (first === undefined) call.finishRequests();
    else this.#sendAll(call, { first, more: messages }).catch((error: unknown) => call.fail(error));
    return method.responseStream ? this.#stream(call, method) : this.#whole(call, method);
  }

  #begin({ path }: MethodDescriptor, timeoutMs: number | undefined): LocalCall {
    const { peer, memory } = this.#request;
    const metadata = buildMetadata(this.#request, this.#options);
    const call = this.#options.calls.begin(path, { metadata, timeoutMs, peer, memory });
    if (call === undefined) throw new StatusError(StatusCode.unimplemented, "Not Implemented");
    this.#call = call;
    this.#request.onGone(() => call.cancel());
    return call;
  }

  /** After an invalid request the rest of the body is ignored and the stream continues, as in upstream etcd. */
  async #sendAll(call: LocalCall, { first, more }: { first: Buffer; more: RequestMessages }): Promise<void> {
    const { body } = this.#request;
    const release = holdBody(body);
    try {
      for (let message: Buffer | undefined = first; message !== undefined; message = await more.next()) {
        await call.send(message, { isLast: false });
      }
    } catch (error) {
      if (findStatus(error) === undefined && !isAborted(body)) throw error;
    } finally {
      release();
    }
    call.finishRequests();
  }

  async #whole(call: LocalCall, { response }: MethodDescriptor): Promise<HttpResponse> {
    const message = await call.next();
    if (message === undefined) return clientClosedResponse;
    // Throws if the call failed after its response.
    if (Buffer.isBuffer(message)) await call.next();
    const small = smallText(response, message);
    if (small !== undefined) return { status: 200, headers: responseHeaders, body: small };
    const text = largeText(response, message, this.#options.clock);
    if (message.length > pieceBytes) return { status: 200, headers: responseHeaders, body: text };
    let body = "";
    for await (const piece of text) body += piece;
    return { status: 200, headers: responseHeaders, body };
  }

  async #stream(call: LocalCall, method: MethodDescriptor): Promise<HttpResponse> {
    try {
      const first = await call.next();
      if (first === undefined) return { status: 200, headers: {}, body: emptyBody() };
      return { status: 200, headers: responseHeaders, body: this.#lines(call, { method, first }), hasLines: true };
    } catch (error) {
      if (!(error instanceof StatusError)) throw error;
      const headers = { "Content-Type": "application/json" };
      return { status: toHttpStatus(error.code), headers, body: errorLine(error) };
    }
  }

  async *#lines(
    call: LocalCall,
    { method, first }: { method: MethodDescriptor; first: LocalResponse },
  ): AsyncGenerator<string, void> {
    const { response } = method;
    let isMidLine = false;
    try {
      for (let next: LocalResponse | undefined = first; next !== undefined; next = await call.next()) {
        const small = smallText(response, next);
        if (small !== undefined) {
          yield `{"result":${escapedForHtml(small)}}\n`;
          continue;
        }
        for await (const text of largeText(response, next, this.#options.clock)) {
          yield (isMidLine ? "" : '{"result":') + escapedForHtml(text);
          isMidLine = true;
        }
        isMidLine = false;
        // The buffer is freed explicitly. Otherwise this generator would keep it while the stream is idle, although it
        // no longer counts in the memory budget.
        if (Buffer.isBuffer(next) && next.length > pieceBytes) freeBuffer(next);
        yield "}\n";
      }
    } catch (error) {
      if (isMidLine || !(error instanceof StatusError)) throw error;
      yield errorLine(error);
    }
  }
}

/** An empty chunked body. */
async function* emptyBody(): AsyncGenerator<string, void> {}

async function* releasing<Piece>(body: AsyncIterable<Piece>, release: () => void): AsyncGenerator<Piece, void> {
  try {
    yield* body;
  } finally {
    release();
  }
}

function errorLine(error: StatusError): string {
  return `{"error":${escapedForHtml(errorText(error))}}\n`;
}

/** The value of `intermediaryField` for the call. Only a call without one has the user in the certificate's CN. */
function chooseMark({ headers }: HttpRequest, { acceptsCertificateUsers }: GatewayOptions): string | undefined {
  if (browserFields.some((name) => headers.has(name))) return "";
  return headers.get(intermediaryField) ?? (acceptsCertificateUsers ? undefined : "");
}

/** `Grpc-Metadata-X: y` becomes the metadata `x: y`. */
function buildMetadata(request: HttpRequest, options: GatewayOptions): Metadata {
  const prefix = "grpc-metadata-";
  const mark = chooseMark(request, options);
  const fields: HeaderField[] = mark === undefined ? [] : [{ name: intermediaryField, value: mark, flaw: undefined }];
  for (const [name, value] of request.headers) {
    if (name === "authorization" || name === "user-agent" || name === "x-forwarded-for")
      fields.push({ name, value, flaw: undefined });
    else if (name.startsWith(prefix)) fields.push({ name: name.slice(prefix.length), value, flaw: undefined });
  }
  return new Metadata(fields);
}

/** @throws {StatusError} */
function parseTimeout({ headers }: HttpRequest): number | undefined {
  const text = headers.get("grpc-timeout");
  if (text === undefined || text === "") return undefined;
  const timeoutMs = parseTimeoutMs(text);
  if (timeoutMs === undefined) {
    throw new StatusError(StatusCode.invalidArgument, `invalid grpc-timeout: ${text}`);
  }
  return timeoutMs === 0 ? undefined : timeoutMs;
}

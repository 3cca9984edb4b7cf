import type { IncomingMessage, OutgoingHttpHeaders } from "node:http";
import type { Readable } from "node:stream";
import { text as readText } from "node:stream/consumers";
import { realMembersField } from "../../../client/light/index.ts";
import { isLoopback, stripPort } from "../../../platform/address/index.ts";
import { EtcdError, errorMessage, etcdErrors, type Reservation, type Turns } from "../../../platform/base/index.ts";
import {
  type AccessRules,
  browserCheckedField,
  browserRejection,
  chooseTurnWeight,
  corsHeaders,
  type HttpResponse,
  hostRejection,
  intermediaryField,
  isFromBrowser,
  localClientMark,
  preflightResponse,
  type RequestTarget,
  textResponse,
} from "../../../wire/http/index.ts";
import type { ClientSession } from "../../core/index.ts";
import { loopText } from "../../core/index.ts";
import type { HeaderForwarder } from "../calls/headers.ts";
import { viaField } from "../calls/headers.ts";
import { httpLimits } from "../limits.ts";
import { pairHeaders, passedFields, requestFields } from "./forwarded-headers.ts";
import { type HttpForwarder, type MemberResponse, NoMemberError } from "./http-forwarder.ts";
import { isMemberList, replaceClientUrls } from "./member-lists.ts";
import { isOwnPath, type OwnSource, ownResponse } from "./own-endpoints.ts";
import { classifyRequest } from "./request-kinds.ts";

/** A plain HTTP request, received over any HTTP version. */
interface PlainRequest {
  readonly method: string;
  readonly target: RequestTarget;
  readonly fields: readonly (readonly [string, string])[];
  readonly host: string;
  readonly isTls: boolean;
  /** The client's address, without the port. */
  readonly address: string;
  readonly body: Readable;
  /** The length of the body, or undefined if it is unknown. */
  readonly bodyBytes: number | undefined;
  readonly session: ClientSession;
  readonly memory: Reservation;
  onGone(listener: () => void): void;
}

interface PlainProxyOptions extends OwnSource {
  readonly forwarder: HttpForwarder;
  readonly headers: HeaderForwarder;
  readonly turns: Turns;
  readonly isReadonly: boolean;
  readonly access: AccessRules;
  /** See `ProxyOptions`. */
  readonly advertisedUrls: readonly string[];
  onResponse(method: string, status: number): void;
}

type PlainResponse =
  | { readonly kind: "own"; readonly reply: HttpResponse }
  | {
      readonly kind: "forwarded";
      readonly response: IncomingMessage;
      /** The headers for the client. */
      readonly fields: ReadonlyMap<string, readonly string[]>;
    };

export const tooManyRequests: HttpResponse = textResponse(429, `${etcdErrors.RequestTooManyRequests.message}\n`);

/** Routes plain HTTP requests: serves them locally, rejects them, or forwards them to a member. */
export class PlainProxy {
  readonly #options: PlainProxyOptions;

  constructor(options: PlainProxyOptions) {
    this.#options = options;
  }

  async reply(request: PlainRequest): Promise<PlainResponse> {
    const response = await this.#route(request);
    const status = response.kind === "own" ? response.reply.status : (response.response.statusCode ?? 0);
    this.#options.onResponse(request.method, status);
    return response;
  }

  /** Opens a websocket at a member, or returns the proxy's own response. */
  async upgrade(request: PlainRequest): Promise<MemberResponse | HttpResponse> {
    const rejection = this.#rejection(request, { isWebsocket: true });
    if (rejection !== undefined) return rejection;
    if (!request.memory.tryGrow(httpLimits.stateBytes)) return tooManyRequests;
    const { "content-length": _, ...passed } = this.#headers(request);
    const headers = { ...passed, connection: "Upgrade", upgrade: "websocket" };
    const kind = classifyRequest("GET", request.target, true);
    return this.#options.forwarder
      .upgrade({ ...request, target: request.target.originForm, headers, kind })
      .catch(toErrorResponse);
  }

  async #route(request: PlainRequest): Promise<PlainResponse> {
    const own = (response: HttpResponse): PlainResponse => {
      const headers = { ...response.headers, ...this.#cors(request) };
      return { kind: "own", reply: { ...response, headers } };
    };
    const rejection = this.#rejection(request, { isWebsocket: false });
    if (rejection !== undefined) return own(rejection);
    const { method } = request;
    const { originForm, path, query } = request.target;
    try {
      // Opening a connection to a member takes much longer than forwarding a gRPC call.
      const weight = chooseTurnWeight({ path, memory: request.memory }, isOwnPath(path) ? "light" : "heavy");
      request.memory.isEssential = weight !== "heavy";
      await request.memory.grow(httpLimits.stateBytes);
      await this.#options.turns.take(weight);
      if (isOwnPath(path)) return own(await this.#serveOwn({ method, path, query }, request.memory));
      const response = await this.#options.forwarder.forward({
        ...request,
        headers: this.#headers(request),
        target: originForm,
        kind: classifyRequest(method, request.target, false),
      });
      const fields = passedFields(pairHeaders(response.rawHeaders));
      // The proxy's own settings decide which pages may use it.
      for (const name of fields.keys()) {
        if (name.startsWith("access-control-")) fields.delete(name);
      }
      for (const [name, value] of Object.entries(this.#cors(request))) fields.set(name.toLowerCase(), [value]);
      if (!this.#advertises(request) || response.statusCode !== 200 || fields.has("content-encoding"))
        return { kind: "forwarded", response, fields };
      fields.delete("content-length");
      const headers = Object.fromEntries([...fields].map(([name, values]) => [name, values.join(", ")]));
      const body = replaceClientUrls(await readText(response), this.#options.advertisedUrls);
      return { kind: "own", reply: { status: 200, headers, body } };
    } catch (error) {
      return own(toErrorResponse(error));
    }
  }

  #advertises({ method, target, fields }: PlainRequest): boolean {
    if (this.#options.advertisedUrls.length === 0 || !isMemberList(target.path)) return false;
    return (method === "GET" || method === "POST") && !fields.some(([name]) => name.toLowerCase() === realMembersField);
  }

  /** @throws {EtcdError} see `Reservation.grow` */
  async #serveOwn(request: Parameters<typeof ownResponse>[0], memory: Reservation): Promise<HttpResponse> {
    const response = await ownResponse(request, this.#options);
    // Waiting requests share one metrics text, but sending it makes copies for each, which are reserved here.
    if (typeof response.body === "string") await memory.grow(2 * response.body.length);
    memory.awaitClient(true);
    return response;
  }

  #cors({ fields }: Pick<PlainRequest, "fields">): Record<string, string> {
    return corsHeaders(this.#options.access, indexFields(fields).get("origin"));
  }

  #rejection(request: PlainRequest, { isWebsocket }: { readonly isWebsocket: boolean }): HttpResponse | undefined {
    const { headers, isReadonly, access } = this.#options;
    const { method, target } = request;
    const fields = indexFields(request.fields);
    const foreign = browserRejection(access, { ...request, headers: fields });
    if (foreign !== undefined) return textResponse(foreign.status, `${foreign.message}\n`);
    const rejection = hostRejection(access, request);
    if (rejection !== undefined) return rejection;
    if (method === "OPTIONS") return preflightResponse;
    if (headers.isLoop(fields.get(viaField))) return textResponse(508, `${loopText}\n`);
    // etcd's v2 proxy also rejects a write with status 501 and no body.
    if (isReadonly && !["read", "watch"].includes(classifyRequest(method, target, isWebsocket).kind)) {
      return { status: 501, headers: {}, body: "" };
    }
    return undefined;
  }

  #headers({ fields, host, address }: PlainRequest): OutgoingHttpHeaders {
    const { headers } = this.#options;
    const sent = indexFields(fields);
    const passed = requestFields(fields, { via: headers.via(sent.get(viaField)), address, host });
    if (isFromBrowser(sent)) passed[browserCheckedField] = "1";
    // Any other name may be that of a web page, whose DNS record now points here.
    const isLocal = headers.isLocalClient(sent) && isLoopback(stripPort(host));
    return isLocal ? { ...passed, [intermediaryField]: localClientMark } : passed;
  }
}

/** Looks up the first field of a lower-case name. */
function indexFields(fields: PlainRequest["fields"]): { get(name: string): string | undefined } {
  return { get: (wanted) => fields.find(([name]) => name.toLowerCase() === wanted)?.[1] };
}

function toErrorResponse(error: unknown): HttpResponse {
  if (error instanceof EtcdError) return tooManyRequests;
  const text = errorMessage(error);
  return textResponse(error instanceof NoMemberError ? 503 : 502, `etcdproxy: ${text}\n`);
}

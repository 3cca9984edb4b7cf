// Header forwarding. Headers pass unchanged, except for the marks that this proxy adds to detect loops.

import { unescape as percentDecode } from "node:querystring";
import { formatTimeout } from "../../../client/light/index.ts";
import { canonicalHost, stripPort } from "../../../platform/address/index.ts";
import { etcdErrors } from "../../../platform/base/index.ts";
import { browserFields, intermediaryField } from "../../../wire/http/index.ts";
import {
  ConstantHeaders,
  type HeaderField,
  type HeaderPair,
  type OutgoingHeaders,
  type RequestHead,
  type ResponseHead,
} from "../../../wire/http2/index.ts";
import { localClientField } from "../../core/index.ts";
import { callLimits } from "../limits.ts";

/** Fields whose values are the same for many requests or responses. */
const commonNames = new Set([
  "accept-encoding",
  "client-api-version",
  "content-type",
  "grpc-accept-encoding",
  "grpc-encoding",
  "hasleader",
  "te",
  "trailer",
  "user-agent",
]);

/** Lists made only of common fields are sent compressed. They are never evicted, so their number is limited. */
class CommonHeaders {
  readonly #known = new Map<string, ConstantHeaders>();

  of(pairs: readonly HeaderPair[]): OutgoingHeaders {
    const key = pairs.map(([name, value]) => `${name}\0${value}`).join("\0");
    const known = this.#known.get(key);
    if (known !== undefined) return known;
    if (this.#known.size >= callLimits.commonHeadersMax) return pairs;
    const made = new ConstantHeaders(pairs);
    this.#known.set(key, made);
    return made;
  }
}

const common = new CommonHeaders();

/** RFC 9110 section 7.6.3: every proxy adds its name here. */
export const viaField = "via";

/**
 * With authentication enabled, members identify a client without a token by its certificate, which here is the proxy's.
 * This field prevents that.
 */
const certificateIsNoUser: HeaderPair = [intermediaryField, "application/grpc"];

/** A request with one of these comes from a web page, or through another proxy. */
const foreignFields = [...browserFields, intermediaryField, viaField, "forwarded", "x-forwarded-for"];

export class HeaderForwarder {
  readonly #mark: string;
  readonly #isLocalOnly: boolean;

  /** For the parameters, see `ProxyOptions`. */
  constructor(id: string, isLocalOnly = false) {
    this.#isLocalOnly = isLocalOnly;
    this.#mark = `2 ${id}`;
  }

  /** Whether the request has already passed through this proxy. */
  isLoop(via: string | undefined): boolean {
    return via?.includes(this.#mark) === true;
  }

  /** Whether the client may act as the host user, if the proxy's certificate has one. */
  isLocalClient(fields: Pick<RequestHead, "get">): boolean {
    return this.#isLocalOnly && foreignFields.every((name) => fields.get(name) === undefined);
  }

  /** The value of `via` for a forwarded request. */
  via(before: string | undefined): string {
    return before === undefined ? this.#mark : `${before}, ${this.#mark}`;
  }

  /** @param isSecure whether the member is reached over TLS */
  request(head: RequestHead, isSecure: boolean): OutgoingHeaders {
    const pairs: HeaderPair[] = [
      [":method", head.method],
      [":scheme", isSecure ? "https" : "http"],
      [":path", head.path],
      [":authority", head.authority],
    ];
    const via = head.get(viaField);
    // The length is already checked against the body. Dropping it lets requests with different messages share headers.
    const fields = head.fields.filter(({ name }) => name !== "content-length");
    addFields(pairs, fields);
    pairs.push([viaField, this.via(via)]);
    if (isSecure) pairs.push(this.isLocalClient(head) ? localClientField : certificateIsNoUser);
    return via === undefined && areCommon(fields) ? common.of(pairs) : pairs;
  }
}

function addFields(pairs: HeaderPair[], fields: readonly HeaderField[]): void {
  for (const { name, value } of fields) {
    if (name !== viaField && name !== "host") pairs.push([name, value]);
  }
}

function areCommon(fields: readonly HeaderField[]): boolean {
  return fields.every(({ name }) => commonNames.has(name));
}

class CachedResponse {
  readonly headers: OutgoingHeaders;

  constructor(headers: OutgoingHeaders) {
    this.headers = headers;
  }
}

/** Converts a member's response headers or trailers for the client. The result is cached for equal headers. */
export function responseHeaders(head: ResponseHead): OutgoingHeaders {
  if (!(head.reading instanceof CachedResponse)) head.reading = new CachedResponse(read(head));
  return (head.reading as CachedResponse).headers;
}

function read({ status, fields }: ResponseHead): OutgoingHeaders {
  const pairs: HeaderPair[] = status > 0 ? [[":status", String(status)]] : [];
  addFields(pairs, fields);
  const isCommon = fields.every(
    ({ name, value }) =>
      commonNames.has(name) || (name === "grpc-status" && value === "0") || (name === "grpc-message" && value === ""),
  );
  return isCommon ? common.of(pairs) : pairs;
}

/** Names a client on another machine, for the member's log. Local clients keep sharing their compressed headers. */
export function withClientAddress(headers: OutgoingHeaders, remoteAddress: string): OutgoingHeaders {
  if (!/^(?!127\.0\.0\.1:|\[::1\]|\[::ffff:127\.0\.0\.1\])[\d[]/.test(remoteAddress)) return headers;
  const pairs = headers instanceof ConstantHeaders ? headers.fields : headers;
  return [...pairs, ["x-forwarded-for", canonicalHost(stripPort(remoteAddress))]];
}

/** Replaces `grpc-timeout` with the time that is left after a request has waited for a member. */
export function withTimeout(headers: OutgoingHeaders, leftMs: number): OutgoingHeaders {
  const pairs = headers instanceof ConstantHeaders ? headers.fields : headers;
  return pairs.map(([name, value]) => (name === "grpc-timeout" ? [name, formatTimeout(leftMs)] : [name, value]));
}

/**
 * Whether a learner has rejected the call, which then had no effect. The message is compared because the status code
 * depends on the cluster version.
 */
export function isFromLearner(trailers: ResponseHead): boolean {
  const message = trailers.get("grpc-message");
  return message !== undefined && percentDecode(message) === etcdErrors.NotSupportedForLearner.message;
}

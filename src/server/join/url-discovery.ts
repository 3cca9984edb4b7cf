// Discovery at a URL that ends with the cluster's token, by etcd's v2 keys over plain HTTP ("v2 discovery"). Below it:
//
//   _config/size    3
//   <hex id>        m1=http://10.0.0.1:2380
//
// Responses are {"node":{"key","value","createdIndex","nodes":[..]}} or {"errorCode","message"}; header X-Etcd-Index
// has the service's position.

import { once } from "node:events";
import { type Agent, type IncomingMessage, request } from "node:http";
import { unescape as percentDecode } from "node:querystring";
import { errorMessage, redactCredentials } from "../../platform/base/index.ts";
import { createServiceAgent, parseHttpProxy } from "../../platform/dial/index.ts";
import { BootstrapError } from "./bootstrap-error.ts";
import {
  type DiscoveryService,
  type Registration,
  type Registrations,
  TransientDiscoveryError,
} from "./discover-cluster.ts";

/** Timeout for a response, except to a long poll. */
const responseTimeoutMs = 30_000;
/** The maximum size of a response. The registrations of a cluster need far less. */
const responseBytesMax = 1024 * 1024;
/** As in Go's HTTP client. */
const redirectsMax = 10;
const keyNotFound = 100;
const nodeExists = 105;

type Json = Readonly<Record<string, unknown>>;

interface DiscoveryResponse {
  readonly position: number;
  readonly body: Json;
}

/**
 * @param proxy - `--discovery-proxy`. As in etcd, the environment's HTTP proxy is not used.
 * @throws {BootstrapError} for anything but http URLs
 */
export function openUrlDiscovery(url: string, proxy = ""): DiscoveryService {
  const parsed = URL.parse(url);
  if (parsed === null || (parsed.protocol !== "http:" && parsed.protocol !== "https:")) {
    throw new BootstrapError(
      `Cannot discover the cluster: ${redactCredentials(url)} is not a discovery URL; expected http://host/token`,
    );
  }
  try {
    return new UrlDiscovery(url, proxy === "" ? undefined : parseHttpProxy(proxy, "--discovery-proxy"));
  } catch (cause) {
    throw new BootstrapError(errorMessage(cause));
  }
}

class UrlDiscovery implements DiscoveryService {
  readonly name: string;
  /** The whole URL, as in etcd. */
  readonly token: string;
  readonly #base: string;
  readonly #headers: Readonly<Record<string, string>>;
  readonly #closing = new AbortController();
  readonly #proxy: URL | undefined;
  /** There is one agent per protocol, because a redirect may change the protocol. */
  readonly #agents = new Map<string, Agent>();

  constructor(url: string, proxy: URL | undefined) {
    const parsed = new URL(url);
    this.#proxy = proxy;
    this.name = redactCredentials(url);
    this.token = url;
    const { username, password } = parsed;
    const hasUser = username !== "" || password !== "";
    const credentials = percentDecode(`${username}:${password}`);
    this.#headers = hasUser ? { Authorization: `Basic ${Buffer.from(credentials).toString("base64")}` } : {};
    // The credentials are removed because this URL appears in error messages.
    this.#base = (hasUser ? urlWithoutUser(parsed) : url).replace(/\/+$/, "");
  }

  async size(): Promise<string | undefined> {
    const { body } = await this.#request("/_config/size");
    if (body.errorCode === keyNotFound) return undefined;
    return stringOrEmpty(parseNode(body).value);
  }

  async registrations(): Promise<Registrations> {
    const { body, position } = await this.#request("");
    if (body.errorCode === keyNotFound) return { members: [], position };
    const { nodes } = parseNode(body);
    return { members: Array.isArray(nodes) ? nodes.map(parseRegistration) : [], position };
  }

  async register(id: string, value: string): Promise<void> {
    const form = new URLSearchParams({ value });
    const { body } = await this.#request(`/${id}?prevExist=false`, { form });
    if (body.errorCode === undefined) return;
    const reason = body.errorCode === nodeExists ? "discovery: found duplicate id" : stringOrEmpty(body.message);
    throw new BootstrapError(`Cannot discover the cluster: ${reason}: ${this.#base}/${id}`);
  }

  async changed(position: number): Promise<void> {
    await this.#request(`?wait=true&recursive=true&waitIndex=${position + 1}`, { isPoll: true });
  }

  close(): void {
    this.#closing.abort();
    for (const agent of this.#agents.values()) agent.destroy();
  }

  async #request(
    path: string,
    { form, isPoll }: { form?: URLSearchParams; isPoll?: true } = {},
  ): Promise<DiscoveryResponse> {
    const timeout = isPoll === true ? [] : [AbortSignal.timeout(responseTimeoutMs)];
    const signal = AbortSignal.any([this.#closing.signal, ...timeout]);
    const url = `${this.#base}${path}`;
    try {
      const response = await this.#send(new URL(url), { form, signal });
      if (response.statusCode! >= 500) {
        response.destroy();
        throw new Error(`the response has status ${response.statusCode}`);
      }
      const body = await readJson(response);
      if (typeof body !== "object" || body === null) throw new Error("the response is not a JSON object");
      return { body: { ...body }, position: Number(response.headers["x-etcd-index"] ?? 0) };
    } catch (error) {
      const cause = error instanceof Error && error.cause !== undefined ? error.cause : error;
      throw new TransientDiscoveryError(`${url}: ${errorMessage(cause)}`, { cause: error });
    }
  }

  /**
   * Sends a PUT if there is a form, else a GET. It follows redirects, but sends credentials only to the first origin.
   */
  async #send(
    first: URL,
    { form, signal }: { readonly form: URLSearchParams | undefined; readonly signal: AbortSignal },
  ): Promise<IncomingMessage> {
    for (let url = first, redirects = 0; redirects <= redirectsMax; redirects++) {
      const agent = this.#agents.get(url.protocol) ?? createServiceAgent(url, { proxy: this.#proxy });
      this.#agents.set(url.protocol, agent);
      const headers = {
        ...(url.origin === first.origin && this.#headers),
        ...(form && { "content-type": "application/x-www-form-urlencoded" }),
      };
      const outgoing = request(url, { method: form ? "PUT" : "GET", agent, headers, signal });
      // An error after the response has begun can be ignored here, because it also ends the response.
      outgoing.on("error", () => undefined).end(form?.toString());
      const [response] = (await once(outgoing, "response")) as [IncomingMessage];
      const {
        statusCode = 0,
        headers: { location },
      } = response;
      if (statusCode < 300 || statusCode >= 400 || location === undefined) return response;
      response.destroy();
      url = new URL(location, url);
    }
    throw new Error(`more than ${redirectsMax} redirects`);
  }
}

function urlWithoutUser({ href }: URL): string {
  const url = new URL(href);
  url.username = "";
  url.password = "";
  return url.href;
}

/** @throws {Error} if it is too long, or not JSON */
async function readJson(response: IncomingMessage): Promise<unknown> {
  const chunks: Uint8Array[] = [];
  let bytes = 0;
  for await (const chunk of response as AsyncIterable<Buffer>) {
    bytes += chunk.length;
    if (bytes > responseBytesMax) {
      throw new Error(`the response exceeds ${responseBytesMax} bytes`);
    }
    chunks.push(chunk);
  }
  return JSON.parse(Buffer.concat(chunks).toString());
}

function parseNode(body: Json): Json {
  const { node } = body;
  if (typeof node === "object" && node !== null) return { ...node };
  throw new TransientDiscoveryError(`the response has no node: ${JSON.stringify(body)}`);
}

function parseRegistration(node: unknown): Registration {
  const { key, value, createdIndex } = parseNode({ node });
  const id = stringOrEmpty(key).split("/").at(-1) ?? "";
  return { id, value: stringOrEmpty(value).trim(), order: Number(createdIndex) };
}

function stringOrEmpty(value: unknown): string {
  return typeof value === "string" ? value : "";
}

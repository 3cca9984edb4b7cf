// Discovery at a URL that ends with the cluster's token, by etcd's v2 keys over plain HTTP ("v2 discovery"). Below it:
//
//   _config/size    3
//   <hex id>        m1=http://10.0.0.1:2380
//
// Responses are {"node":{"key","value","createdIndex","nodes":[..]}} or {"errorCode","message"}; header X-Etcd-Index
// has the service's position.
import { redactCredentials } from "../../platform/base/index.ts";
import { BootstrapError, describeError } from "./bootstrap-error.ts";
import {
  type DiscoveryService,
  type Registration,
  type Registrations,
  TransientDiscoveryError,
} from "./discover-cluster.ts";

/** Timeout for a response, except to a long poll. */
const responseTimeoutMs = 30_000;
/** Far more than the members of a cluster need. */
const responseBytesMax = 1024 * 1024;
const keyNotFound = 100;
const nodeExists = 105;

type Json = Readonly<Record<string, unknown>>;

interface DiscoveryResponse {
  readonly position: number;
  readonly body: Json;
}

/** @throws {BootstrapError} for anything but an http URL */
export function openUrlDiscovery(url: string): DiscoveryService {
  const parsed = URL.parse(url);
  if (parsed === null || (parsed.protocol !== "http:" && parsed.protocol !== "https:")) {
    throw new BootstrapError(
      `Cannot discover the cluster: ${redactCredentials(url)} is not a discovery URL; expected http://host/token`,
    );
  }
  return new UrlDiscovery(url, parsed);
}

class UrlDiscovery implements DiscoveryService {
  readonly name: string;
  /** The whole URL, as in etcd. */
  readonly token: string;
  readonly #base: string;
  readonly #headers: Readonly<Record<string, string>>;
  readonly #closing = new AbortController();

  constructor(url: string, parsed: URL) {
    this.name = redactCredentials(url);
    this.token = url;
    const { username, password } = parsed;
    const hasUser = username !== "" || password !== "";
    const credentials = `${decodeURIComponent(username)}:${decodeURIComponent(password)}`;
    this.#headers = hasUser ? { Authorization: `Basic ${Buffer.from(credentials).toString("base64")}` } : {};
    // `fetch` rejects URLs with credentials.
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
    const { body } = await this.#request(`/${id}?prevExist=false`, { method: "PUT", body: form });
    if (body.errorCode === undefined) return;
    const reason = body.errorCode === nodeExists ? "discovery: found duplicate id" : stringOrEmpty(body.message);
    throw new BootstrapError(`Cannot discover the cluster: ${reason}: ${this.#base}/${id}`);
  }

  async changed(position: number): Promise<void> {
    await this.#request(`?wait=true&recursive=true&waitIndex=${position + 1}`, { isPoll: true });
  }

  close(): void {
    this.#closing.abort();
  }

  async #request(
    path: string,
    options: { method?: "PUT"; body?: URLSearchParams; isPoll?: true } = {},
  ): Promise<DiscoveryResponse> {
    const { isPoll, ...request } = options;
    const timeout = isPoll === true ? [] : [AbortSignal.timeout(responseTimeoutMs)];
    const signal = AbortSignal.any([this.#closing.signal, ...timeout]);
    const url = `${this.#base}${path}`;
    try {
      const response = await fetch(url, { ...request, signal, headers: this.#headers });
      if (response.status >= 500) throw new Error(`the response has status ${response.status}`);
      const body = await readJson(response);
      if (typeof body !== "object" || body === null) throw new Error("the response is not a JSON object");
      return { body: { ...body }, position: Number(response.headers.get("X-Etcd-Index") ?? 0) };
    } catch (error) {
      const cause = error instanceof Error && error.cause !== undefined ? error.cause : error;
      throw new TransientDiscoveryError(`${url}: ${describeError(cause)}`, { cause: error });
    }
  }
}

function urlWithoutUser({ href }: URL): string {
  const url = new URL(href);
  url.username = "";
  url.password = "";
  return url.href;
}

/** @throws {Error} if it is too long, or not JSON */
async function readJson({ body }: Response): Promise<unknown> {
  const chunks: Uint8Array[] = [];
  let bytes = 0;
  for await (const chunk of body ?? []) {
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

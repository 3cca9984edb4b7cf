// Stores copies in a bucket of S3 or an S3-compatible server.

import { createHash, createHmac } from "node:crypto";
import { createWriteStream } from "node:fs";
import { open, stat } from "node:fs/promises";
import { type Agent, request as httpRequest, type IncomingMessage } from "node:http";
import type { LookupFunction } from "node:net";
import { pipeline } from "node:stream/promises";
import { setTimeout as pause } from "node:timers/promises";
import { createServiceAgent, type Environment, findHttpProxy } from "../../platform/dial/index.ts";
import { CertificateError, type TrustStore } from "../../platform/x509/index.ts";
import type { Copy, CopyStore } from "./copy-store.ts";
import { attemptsMax, copyRetryMs, idleMsMax, partBytes, responseBytesMax } from "./limits.ts";

interface S3Target {
  /** `https://HOST/BUCKET/PREFIX` */
  readonly url: URL;
  readonly region: string;
  /** Whether the bucket is part of the host name instead of the path. */
  readonly isVirtualHost: boolean;
  /** undefined: the public CAs. */
  readonly trust: TrustStore | undefined;
  readonly credentials: S3Credentials;
}

interface S3Network {
  /** Finds the address of a host. @default the system's */
  readonly lookup?: LookupFunction;
  /** Names the HTTP proxy. @default none */
  readonly env?: Environment;
}

interface S3Request {
  readonly method: "GET" | "PUT" | "POST" | "DELETE";
  /** Undefined for a request on the bucket itself. */
  readonly key?: string;
  readonly query?: Readonly<Record<string, string>>;
  readonly body?: Buffer;
}

interface S3Response {
  readonly text: string;
  readonly etag: string;
}

/** The server rejected a request. Not retryable. */
class S3Rejection extends Error {
  override readonly name = "S3Rejection";
}

export class S3Store implements CopyStore {
  readonly place: string;
  readonly #target: S3Target;
  readonly #lookup: LookupFunction | undefined;
  readonly #env: Environment;
  readonly #bucket: string;
  #agent: Agent | undefined;
  /** Empty, or ends in a slash. */
  readonly #prefix: string;

  constructor(target: S3Target, { lookup, env = {} }: S3Network = {}) {
    this.#target = target;
    this.#env = env;
    this.#lookup = lookup;
    const [bucket = "", ...directories] = decodeURIComponent(target.url.pathname)
      .split("/")
      .filter((part) => part !== "");
    this.#bucket = bucket;
    this.#prefix = directories.map((directory) => `${directory}/`).join("");
    this.place = target.url.href;
  }

  async list(): Promise<Copy[]> {
    const copies: Copy[] = [];
    for (let token: string | undefined; ; ) {
      const query = {
        "list-type": "2",
        prefix: this.#prefix,
        ...(token === undefined ? {} : { "continuation-token": token }),
      };
      const { text } = await this.#request({ method: "GET", query });
      for (const [, content = ""] of text.matchAll(/<Contents>(.*?)<\/Contents>/gs)) {
        const name = findElement(content, "Key").slice(this.#prefix.length);
        if (!name.includes("/")) copies.push({ name, sizeBytes: Number(findElement(content, "Size")) });
      }
      if (findElement(text, "IsTruncated") !== "true") return copies;
      token = findElement(text, "NextContinuationToken");
    }
  }

  async put(path: string, name: string): Promise<void> {
    const key = this.#prefix + name;
    const { size } = await stat(path);
    const file = await open(path, "r");
    const read = async (from: number): Promise<Buffer> => {
      const body = Buffer.alloc(Math.min(partBytes, size - from));
      let length = 0;
      while (length < body.length) {
        const { bytesRead } = await file.read(body, length, body.length - length, from + length);
        if (bytesRead === 0) throw new Error(`${path} was truncated during the upload`);
        length += bytesRead;
      }
      return body;
    };
    try {
      if (size <= partBytes) await this.#request({ method: "PUT", key, body: await read(0) });
      else await this.#putParts(key, { size, read });
    } finally {
      await file.close();
    }
  }

  async #putParts(
    key: string,
    { size, read }: { readonly size: number; read(from: number): Promise<Buffer> },
  ): Promise<void> {
    const begun = await this.#request({ method: "POST", key, query: { uploads: "" } });
    const uploadId = findElement(begun.text, "UploadId");
    try {
      const parts: string[] = [];
      for (let from = 0; from < size; from += partBytes) {
        const partNumber = String(parts.length + 1);
        const query = { partNumber, uploadId };
        const { etag } = await this.#request({ method: "PUT", key, query, body: await read(from) });
        parts.push(`<Part><PartNumber>${partNumber}</PartNumber><ETag>${etag}</ETag></Part>`);
      }
      const xml = `<CompleteMultipartUpload>${parts.join("")}</CompleteMultipartUpload>`;
      const body = Buffer.from(xml);
      const { text } = await this.#request({ method: "POST", key, query: { uploadId }, body });
      // The request can still fail after status 200 was sent.
      if (text.includes("<Error>")) throw new Error(formatError(text, 200));
    } catch (error) {
      await this.#request({ method: "DELETE", key, query: { uploadId } }).catch(() => undefined);
      throw error;
    }
  }

  async get(name: string, path: string): Promise<void> {
    await this.#withRetries(async () => {
      const response = await this.#send({ method: "GET", key: this.#prefix + name });
      await rejectFailure(response);
      await pipeline(response, createWriteStream(path, { mode: 0o600, flush: true }));
      const expected = Number(response.headers["content-length"] ?? Number.NaN);
      const { size } = await stat(path);
      if (size !== expected) throw new Error(`the download of ${name} ended after ${size} of ${expected} bytes`);
    });
  }

  #request(request: S3Request): Promise<S3Response> {
    return this.#withRetries(async () => {
      const response = await this.#send(request);
      await rejectFailure(response);
      return { text: await readBody(response), etag: response.headers.etag ?? "" };
    });
  }

  async #withRetries<T>(attempt: () => Promise<T>): Promise<T> {
    for (let count = 1, waitMs: number = copyRetryMs.first; ; count++) {
      try {
        return await attempt();
      } catch (error) {
        const { message } = error as Error;
        if (error instanceof S3Rejection || error instanceof CertificateError || count === attemptsMax) {
          throw new Error(`${this.place}: ${message}`, { cause: error });
        }
      }
      await pause(waitMs);
      waitMs = Math.min(2 * waitMs, copyRetryMs.most);
    }
  }

  #send({ method, key = "", query = {}, body = Buffer.alloc(0) }: S3Request) {
    const { trust, credentials, isVirtualHost, region, url } = this.#target;
    const host = isVirtualHost ? `${this.#bucket}.${url.host}` : url.host;
    const path = encodePath(isVirtualHost ? `/${key}` : `/${this.#bucket}/${key}`);
    const headers = signedHeaders(
      { method, host, path, query, headers: { "content-length": `${body.length}` }, body },
      { credentials, region, now: new Date() },
    );
    const search = encodeQuery(query);
    this.#agent ??= createServiceAgent(url, {
      trust,
      proxy: findHttpProxy(new URL(`${url.protocol}//${host}`), this.#env),
    });
    const options = {
      agent: this.#agent,
      protocol: url.protocol,
      method,
      headers,
      timeout: idleMsMax,
      ...(this.#lookup === undefined ? {} : { lookup: this.#lookup }),
      host: isVirtualHost ? `${this.#bucket}.${url.hostname}` : url.hostname.replace(/^\[|\]$/g, ""),
      port: url.port || (url.protocol === "https:" ? 443 : 80),
      path: search === "" ? path : `${path}?${search}`,
    };
    return new Promise<IncomingMessage>((resolve, reject) => {
      const request = httpRequest(options);
      request.on("response", resolve).on("error", reject);
      request.on("timeout", () => {
        request.destroy(new Error(`no response for ${idleMsMax / 1_000} s`));
      });
      request.end(body);
    });
  }
}

async function rejectFailure(response: IncomingMessage): Promise<void> {
  const { statusCode: status = 0 } = response;
  if (status >= 200 && status < 300) return;
  const message = formatError(await readBody(response), status);
  const isRetryable = status >= 500 || status === 429 || status === 408;
  throw isRetryable ? new Error(message) : new S3Rejection(message);
}

async function readBody(response: IncomingMessage): Promise<string> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of response as AsyncIterable<Buffer>) {
    bytes += chunk.length;
    if (bytes > responseBytesMax) throw new Error(`the response exceeds ${responseBytesMax} bytes`);
    chunks.push(chunk);
  }
  return Buffer.concat(chunks).toString();
}

/** `NoSuchBucket: The specified bucket does not exist` */
function formatError(xml: string, status: number): string {
  const parts = [findElement(xml, "Code"), findElement(xml, "Message")].filter((part) => part !== "");
  return parts.length === 0 ? `status ${status}` : parts.join(": ");
}

const entities: Readonly<Record<string, string>> = { amp: "&", lt: "<", gt: ">", quot: '"', apos: "'" };

/** The text of the first element with this name; empty if there is none. */
function findElement(xml: string, name: string): string {
  const text = new RegExp(`<${name}(?: [^>]*)?>([^<]*)</${name}>`).exec(xml)?.[1] ?? "";
  return text.replace(/&(#x?[0-9a-fA-F]+|\w+);/g, (whole, entity: string) => {
    if (!entity.startsWith("#")) return entities[entity] ?? whole;
    const digits = entity.slice(1);
    return String.fromCodePoint(Number(digits.startsWith("x") ? `0${digits}` : digits));
  });
}

// AWS signature version 4, for S3 and compatible servers.

export interface S3Credentials {
  readonly accessKey: string;
  readonly secretKey: string;
  /** Set for temporary credentials. */
  readonly sessionToken: string | undefined;
}

interface RequestToSign {
  readonly method: string;
  readonly host: string;
  /** Encoded by `encodePath`. */
  readonly path: string;
  readonly query: Readonly<Record<string, string>>;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: Buffer;
}

const algorithm = "AWS4-HMAC-SHA256";

/** All headers of the request, in lower case, with the signature. */
export function signedHeaders(
  request: RequestToSign,
  { credentials, region, now }: { readonly credentials: S3Credentials; readonly region: string; readonly now: Date },
): Record<string, string> {
  const time = now.toISOString().replace(/[-:]|\.\d+/g, "");
  const day = time.slice(0, 8);
  const { sessionToken } = credentials;
  const headers: Record<string, string> = {
    ...request.headers,
    host: request.host,
    "x-amz-content-sha256": sha256(request.body),
    "x-amz-date": time,
    ...(sessionToken === undefined ? {} : { "x-amz-security-token": sessionToken }),
  };
  const names = Object.keys(headers).sort();
  const canonical = [
    request.method,
    request.path,
    encodeQuery(request.query),
    ...names.map((name) => `${name}:${headers[name]!.trim()}`),
    "",
    names.join(";"),
    headers["x-amz-content-sha256"],
  ].join("\n");
  const scope = `${day}/${region}/s3/aws4_request`;
  const text = [algorithm, time, scope, sha256(canonical)].join("\n");
  const key = [day, region, "s3", "aws4_request"].reduce<string | Buffer>(
    (secret, part) => createHmac("sha256", secret).update(part).digest(),
    `AWS4${credentials.secretKey}`,
  );
  const signature = createHmac("sha256", key).update(text).digest("hex");
  return {
    ...headers,
    authorization: `${algorithm} Credential=${credentials.accessKey}/${scope}, SignedHeaders=${names.join(";")}, Signature=${signature}`,
  };
}

function sha256(content: string | Buffer): string {
  return createHash("sha256").update(content).digest("hex");
}

/** Slashes are not escaped. */
function encodePath(path: string): string {
  return path.split("/").map(encodeWord).join("/");
}

/** Encodes the query in the canonical order for signing. */
function encodeQuery(query: Readonly<Record<string, string>>): string {
  return Object.entries(query)
    .map(([name, value]) => `${encodeWord(name)}=${encodeWord(value)}`)
    .sort()
    .join("&");
}

function encodeWord(text: string): string {
  return encodeURIComponent(text).replace(
    /[!'()*]/g,
    (character) => `%${character.charCodeAt(0).toString(16).toUpperCase()}`,
  );
}

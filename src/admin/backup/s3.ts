// Stores copies in a bucket of S3 or an S3-compatible server.

import { createHash } from "node:crypto";
import { createWriteStream } from "node:fs";
import { open, stat } from "node:fs/promises";
import { type Agent, request as httpRequest, type IncomingMessage } from "node:http";
import type { LookupFunction } from "node:net";
import { pipeline } from "node:stream/promises";
import { setTimeout as pause } from "node:timers/promises";
import { unbracketHost } from "../../platform/address/index.ts";
import { errorMessage } from "../../platform/base/index.ts";
import { createServiceAgent, type Environment, findHttpProxy } from "../../platform/dial/index.ts";
import { CertificateError, type TrustStore } from "../../platform/x509/index.ts";
import type { Copy, CopyStore, NameRange } from "./copy-store.ts";
import { attemptsMax, copyRetryMs, idleMsMax, partBytes, searchKeysMax } from "./limits.ts";
import {
  findUploadId,
  hostInRegion,
  parseDocument,
  readBody,
  rejectFailure,
  type S3Document,
  S3Error,
} from "./s3-response.ts";
import { type S3Credentials, signRequest } from "./s3-signature.ts";

interface S3Target {
  /** `https://HOST/BUCKET/PREFIX` */
  readonly url: URL;
  readonly region: string;
  /** Whether the bucket is part of the host name instead of the path. */
  readonly isVirtualHost: boolean;
  /** The CAs that verify the server. If this is undefined, the public CAs are used. */
  readonly trust: TrustStore | undefined;
  readonly credentials: S3Credentials;
}

interface S3Network {
  /** Resolves host names. By default, the system's resolver is used. */
  readonly lookup?: LookupFunction;
  /** The environment variables that select an HTTP proxy. By default, no proxy is used. */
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
  readonly document: S3Document;
  readonly etag: string;
}

export class S3Store implements CopyStore {
  readonly place: string;
  readonly isSorted = true;
  /** The target is updated when the server reports that the bucket is in another region. */
  #target: S3Target;
  /** How far the server's clock is ahead of the local clock. It is set when a request is rejected for clock skew. */
  #skewMs = 0;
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

  async scan(range: NameRange, visit: (copy: Copy) => boolean): Promise<void> {
    const { after = "" } = range;
    const prefix = this.#prefix + (range.prefix ?? "");
    const start = after === "" ? {} : { "start-after": this.#prefix + after, "max-keys": String(searchKeysMax) };
    for (let token: string | undefined; ;) {
      const query = {
        "list-type": "2",
        prefix,
        delimiter: "/",
        ...(token === undefined ? start : { "continuation-token": token }),
      };
      const listing = (await this.#request({ method: "GET", query })).document.ListBucketResult;
      if (listing === undefined) {
        throw new Error(
          `${this.place}: the response is not the listing of a bucket; expected a URL of the form https://HOST/BUCKET/PREFIX, without the bucket in HOST`,
        );
      }
      for (const { Key: key = "", Size } of listing.Contents ?? []) {
        const name = key.slice(this.#prefix.length);
        if (!key.startsWith(prefix) || name.includes("/") || name <= after) continue;
        if (!visit({ name, sizeBytes: Number(Size) })) return;
      }
      if (listing.IsTruncated !== "true") return;
      const next = listing.NextContinuationToken ?? "";
      if (next === "" || next === token) {
        throw new Error(
          `${this.place}: the list is truncated without a new continuation token; ListObjectsV2 is needed`,
        );
      }
      token = next;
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
    } catch (error) {
      // A write-once bucket rejects the upload if an earlier attempt or another process has already stored the object.
      // That counts as success if the stored object has the right size.
      const { cause } = error as Error;
      let isStored = false;
      const check = (copy: Copy): boolean => {
        isStored = copy.name === name && copy.sizeBytes === size;
        return !isStored;
      };
      if (cause instanceof S3Error && !cause.isTransient) await this.scan({ prefix: name }, check).catch(() => {});
      if (!isStored) throw error;
    } finally {
      await file.close();
    }
  }

  async #putParts(
    key: string,
    { size, read }: { readonly size: number; read(from: number): Promise<Buffer> },
  ): Promise<void> {
    const begun = await this.#request({ method: "POST", key, query: { uploads: "" } });
    const uploadId = findUploadId(begun.document);
    if (uploadId === "") throw new Error(`${this.place}: the response to a multipart upload has no UploadId`);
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
      await this.#request({ method: "POST", key, query: { uploadId }, body });
    } catch (error) {
      await this.#request({ method: "DELETE", key, query: { uploadId } }).catch(() => undefined);
      throw error;
    }
  }

  async get(name: string, path: string): Promise<void> {
    await this.#withRetries(async () => {
      const response = await this.#send({ method: "GET", key: this.#prefix + name });
      await rejectFailure(response);
      // Rejects if the body is incomplete.
      await pipeline(response, createWriteStream(path, { mode: 0o600, flush: true }));
    });
  }

  #request(request: S3Request): Promise<S3Response> {
    return this.#withRetries(async () => {
      const response = await this.#send(request);
      await rejectFailure(response);
      const document = parseDocument(await readBody(response));
      // The completion of an upload can still fail after status 200 was sent.
      if (document.Error !== undefined) throw new S3Error(response, document);
      return { document, etag: response.headers.etag ?? "" };
    });
  }

  async #withRetries<T>(attempt: () => Promise<T>): Promise<T> {
    for (let count = 1, waitMs: number = copyRetryMs.first; ; count++) {
      try {
        return await attempt();
      } catch (error) {
        const isAdjusted = error instanceof S3Error && this.#adjustTo(error);
        const isTransient = error instanceof S3Error ? error.isTransient : !(error instanceof CertificateError);
        if (!(isAdjusted || isTransient) || count === attemptsMax) {
          throw new Error(`${this.place}: ${errorMessage(error)}`, { cause: error });
        }
        if (isAdjusted) continue;
      }
      // The jitter keeps throttled machines from retrying at the same moment.
      await pause(waitMs * (0.5 + Math.random() / 2));
      waitMs = Math.min(2 * waitMs, copyRetryMs.most);
    }
  }

  /**
   * Adopts the region or the time that the server has reported.
   * @returns whether that changes the next request
   */
  #adjustTo({ region, serverMs }: S3Error): boolean {
    if (serverMs !== undefined) this.#skewMs = serverMs - Date.now();
    if (region === undefined) return serverMs !== undefined;
    const url = new URL(this.#target.url);
    url.hostname = hostInRegion(url.hostname, region);
    if (region === this.#target.region && url.host === this.#target.url.host) return serverMs !== undefined;
    this.#target = { ...this.#target, url, region };
    this.#agent = undefined;
    return true;
  }

  #send({ method, key = "", query = {}, body = Buffer.alloc(0) }: S3Request) {
    const { trust, credentials, isVirtualHost, region, url } = this.#target;
    const host = isVirtualHost ? `${this.#bucket}.${url.host}` : url.host;
    const resource = isVirtualHost ? `/${key}` : `/${this.#bucket}/${key}`;
    const hasBody = body.length > 0 || method === "PUT";
    // Buckets with Object Lock require the checksum.
    const checksum = createHash("md5").update(body).digest("base64");
    const content = hasBody ? { "content-md5": checksum, "content-type": "application/octet-stream" } : {};
    const { path, headers } = signRequest(
      { method, host, path: resource, query, headers: content, body },
      { credentials, region, now: new Date(Date.now() + this.#skewMs) },
    );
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
      host: isVirtualHost ? `${this.#bucket}.${url.hostname}` : unbracketHost(url.hostname),
      port: url.port || (url.protocol === "https:" ? 443 : 80),
      path,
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

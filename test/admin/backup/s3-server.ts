// A small S3 server: one bucket in memory, which checks the signature of every request by its own reading of the
// protocol.
import assert from "node:assert/strict";
import { createHash, createHmac } from "node:crypto";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import { createServer as createSecureServer } from "node:https";
import type { TestContext } from "node:test";
import { freeAddress } from "../../support/addresses.ts";

export const accessKey = "AKIDEXAMPLE";
export const secretKey = "wJalrXUtnFEMI/K7MDENG+bPxRfiCYEXAMPLEKEY";

interface S3ServerOptions {
  /** With TLS. */
  readonly identity?: { readonly cert: Buffer; readonly key: Buffer };
  readonly region?: string;
  readonly isVirtualHost?: boolean;
  /** Names in one list. */
  readonly pageSize?: number;
}

export class S3Server {
  readonly objects = new Map<string, Buffer>();
  readonly requests: string[] = [];
  /** Answers with this status instead, while above 0. */
  failures = 0;
  /** Uploads of these keys are denied. So are those of existing keys, as under a retention policy. */
  denied: RegExp | undefined;
  /** Including those of denied uploads. */
  receivedBytes = 0;
  readonly #uploads = new Map<string, Map<number, Buffer>>();
  readonly #options: S3ServerOptions;
  #address = "";

  private constructor(options: S3ServerOptions) {
    this.#options = options;
  }

  static async start(t: TestContext, options: S3ServerOptions = {}): Promise<S3Server> {
    const s3 = new S3Server(options);
    const answer = (request: IncomingMessage, response: ServerResponse): void => {
      void s3.#answer(request, response);
    };
    const { identity } = options;
    const server = identity === undefined ? createServer(answer) : createSecureServer(identity, answer);
    s3.#address = await freeAddress();
    const [host, port] = s3.#address.split(":") as [string, string];
    await new Promise<void>((resolve) => server.listen(Number(port), host, resolve));
    t.after(() => server.closeAllConnections());
    t.after(() => server.close());
    return s3;
  }

  get host(): string {
    return this.#address;
  }

  async #answer(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const chunks: Buffer[] = [];
    for await (const chunk of request as AsyncIterable<Buffer>) chunks.push(chunk);
    const body = Buffer.concat(chunks);
    const url = new URL(request.url!, "http://any");
    this.requests.push(`${request.method} ${url.pathname}`);
    const refuse = (status: number, code: string): void => {
      response.writeHead(status).end(`<Error><Code>${code}</Code><Message>for a test</Message></Error>`);
    };
    if (this.failures > 0) {
      this.failures--;
      return refuse(503, "SlowDown");
    }
    if (!this.#isSigned(request, body)) return refuse(403, "SignatureDoesNotMatch");
    const path = decodeURIComponent(url.pathname).slice(1);
    const key = this.#options.isVirtualHost === true ? path : path.replace(/^bucket\/?/, "");
    const { searchParams: query } = url;
    const upload = query.get("uploadId");
    if (request.method === "GET" && query.has("list-type")) return this.#list(query, response);
    if (request.method === "GET") {
      const object = this.objects.get(key);
      if (object === undefined) return refuse(404, "NoSuchKey");
      response.writeHead(200, { "content-length": object.length }).end(object);
      return;
    }
    this.receivedBytes += body.length;
    if (this.objects.has(key) || this.denied?.test(key)) return refuse(403, "AccessDenied");
    if (request.method === "POST" && query.has("uploads")) {
      const id = `upload&${this.#uploads.size}`;
      this.#uploads.set(id, new Map());
      response.end(`<R><UploadId>${id.replace("&", "&amp;")}</UploadId></R>`);
      return;
    }
    if (request.method === "PUT" && upload !== null) {
      this.#uploads.get(upload)!.set(Number(query.get("partNumber")), body);
      response.writeHead(200, { etag: `"${query.get("partNumber")}"` }).end();
      return;
    }
    if (request.method === "POST") {
      const parts = [...this.#uploads.get(upload!)!].sort(([a], [b]) => a - b);
      const listed = [...body.toString().matchAll(/<ETag>"(\d+)"<\/ETag>/g)].map(([, n]) => Number(n));
      assert.deepEqual(
        listed,
        parts.map(([number]) => number),
      );
      this.objects.set(key, Buffer.concat(parts.map(([, bytes]) => bytes)));
      response.end("<CompleteMultipartUploadResult/>");
      return;
    }
    this.objects.set(key, body);
    response.end();
  }

  #list(query: URLSearchParams, response: ServerResponse): void {
    const pageSize = Math.min(this.#options.pageSize ?? 1_000, Number(query.get("max-keys") ?? 1_000));
    const keys = [...this.objects.keys()].filter((key) => key.startsWith(query.get("prefix")!)).sort();
    const skipped = keys.findLastIndex((key) => key <= (query.get("start-after") ?? "")) + 1;
    const from = Number(query.get("continuation-token") ?? skipped);
    const page = keys.slice(from, from + pageSize).map((key) => {
      return `<Contents><Key>${key}</Key><Size>${this.objects.get(key)!.length}</Size></Contents>`;
    });
    const isTruncated = from + pageSize < keys.length;
    const next = isTruncated ? `<NextContinuationToken>${from + pageSize}</NextContinuationToken>` : "";
    response.end(
      `<ListBucketResult><IsTruncated>${isTruncated}</IsTruncated>${next}${page.join("")}</ListBucketResult>`,
    );
  }

  #isSigned({ headers, method, url = "" }: IncomingMessage, body: Buffer): boolean {
    const { region = "us-east-1" } = this.#options;
    const found =
      /^AWS4-HMAC-SHA256 Credential=(.+?)\/(\d{8})\/(.+?)\/s3\/aws4_request, SignedHeaders=(.+?), Signature=(.+)$/.exec(
        headers.authorization ?? "",
      );
    if (found === null) return false;
    const [, key, day, signedRegion, names = "", signature] = found;
    if (key !== accessKey || signedRegion !== region) return false;
    const sum = createHash("sha256").update(body).digest("hex");
    if (headers["x-amz-content-sha256"] !== sum || !names.split(";").includes("host")) return false;
    const [path, search = ""] = url.split("?");
    const lines = names.split(";").map((name) => `${name}:${headers[name]}\n`);
    const canonical = `${method}\n${path}\n${search}\n${lines.join("")}\n${names}\n${sum}`;
    const hmac = (secret: string | Buffer, text: string): Buffer => createHmac("sha256", secret).update(text).digest();
    const scope = `${day}/${region}/s3/aws4_request`;
    const text = `AWS4-HMAC-SHA256\n${headers["x-amz-date"]}\n${scope}\n${createHash("sha256").update(canonical).digest("hex")}`;
    const signing = hmac(hmac(hmac(hmac(`AWS4${secretKey}`, day!), region), "s3"), "aws4_request");
    return hmac(signing, text).toString("hex") === signature;
  }
}

// Reads S3 responses, and decides by the rules of AWS's SDKs which errors are retried.
import type { IncomingMessage } from "node:http";
import { XMLParser } from "fast-xml-parser";
import { responseBytesMax } from "./limits.ts";

/** Errors that are retried whatever their status. */
const transientCodes = new Set([
  "BadDigest",
  "IncompleteBody",
  "InternalError",
  "RequestTimeout",
  "SlowDown",
  "Throttling",
  "ThrottlingException",
]);

/** The elements that are read, by the name of the root element. */
export interface S3Document {
  readonly Error?: { readonly Code?: string; readonly Message?: string; readonly Region?: string };
  readonly ListBucketResult?: {
    readonly Contents?: readonly { readonly Key?: string; readonly Size?: string }[];
    readonly IsTruncated?: string;
    readonly NextContinuationToken?: string;
  };
}

/** An error response. Its message is, for example, `NoSuchBucket: The specified bucket does not exist`. */
export class S3Error extends Error {
  override readonly name = "S3Error";
  readonly isTransient: boolean;
  /** The bucket's region, if the server reports it. */
  readonly region: string | undefined;
  /** The server's time, if the request was rejected because of clock skew. */
  readonly serverMs: number | undefined;

  constructor({ statusCode: status = 0, headers }: IncomingMessage, document: S3Document) {
    const { Code: code = "", Message: message = "", Region = "" } = document.Error ?? {};
    super([code, message].filter((part) => part !== "").join(": ") || `status ${status}`);
    this.isTransient = status >= 500 || [307, 408, 429].includes(status) || transientCodes.has(code);
    const region = String(headers["x-amz-bucket-region"] ?? Region);
    // The region is validated because it may become part of a host name.
    this.region = /^[a-z0-9-]{1,63}$/.test(region) ? region : undefined;
    const serverMs = code === "RequestTimeTooSkewed" ? Date.parse(headers.date ?? "") : Number.NaN;
    this.serverMs = Number.isNaN(serverMs) ? undefined : serverMs;
  }
}

/** @throws {S3Error} */
export async function rejectFailure(response: IncomingMessage): Promise<void> {
  const { statusCode: status = 0 } = response;
  if (status < 200 || status >= 300) throw new S3Error(response, parseDocument(await readBody(response)));
}

/**
 * Returns the AWS host name for a region, and leaves other host names unchanged. The name is derived here instead of
 * read from a redirect, so that a response cannot send the data to an arbitrary host.
 */
export function hostInRegion(hostname: string, region: string): string {
  const aws = /^(s3(?:-fips)?(?:\.dualstack)?)(?:[.-](?!accelerate)[a-z0-9-]+)?(\.amazonaws\.com(?:\.cn)?)$/;
  return hostname.replace(aws, `$1.${region}$2`);
}

export async function readBody(response: IncomingMessage): Promise<string> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of response as AsyncIterable<Buffer>) {
    bytes += chunk.length;
    if (bytes > responseBytesMax) throw new Error(`the response exceeds ${responseBytesMax} bytes`);
    chunks.push(chunk);
  }
  return Buffer.concat(chunks).toString();
}

const parser = new XMLParser({
  // Keys and tokens are text, even if they look like numbers or have spaces at their ends.
  parseTagValue: false,
  trimValues: false,
  htmlEntities: true,
  isArray: (name) => name === "Contents",
});

/** Empty if there is none. */
export function findUploadId(document: S3Document): string {
  const roots: readonly { readonly UploadId?: string }[] = Object.values(document);
  return roots.at(-1)?.UploadId ?? "";
}

/** A body that is not complete XML, such as the error page of a proxy, has none of the elements. */
export function parseDocument(xml: string): S3Document {
  try {
    // A slow response begins with spaces, which keep the connection open.
    return parser.parse(xml.trim(), true);
  } catch {
    return {};
  }
}

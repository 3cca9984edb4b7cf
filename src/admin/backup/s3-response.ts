// Reads S3 responses, and decides by the rules of AWS's SDKs which errors are retried.
import type { IncomingMessage } from "node:http";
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

/** An error response. */
export class S3Error extends Error {
  override readonly name = "S3Error";
  readonly isTransient: boolean;
  /** The bucket's region, if the server reports it. */
  readonly region: string | undefined;
  /** The server's time, if the request was rejected because of clock skew. */
  readonly serverMs: number | undefined;

  constructor({ statusCode: status = 0, headers }: IncomingMessage, xml: string) {
    super(formatError(xml, status));
    const code = findElement(xml, "Code");
    this.isTransient = status >= 500 || [307, 408, 429].includes(status) || transientCodes.has(code);
    const region = String(headers["x-amz-bucket-region"] ?? findElement(xml, "Region"));
    // The region is validated because it may become part of a host name.
    this.region = /^[a-z0-9-]{1,63}$/.test(region) ? region : undefined;
    const serverMs = code === "RequestTimeTooSkewed" ? Date.parse(headers.date ?? "") : Number.NaN;
    this.serverMs = Number.isNaN(serverMs) ? undefined : serverMs;
  }
}

/** @throws {S3Error} */
export async function rejectFailure(response: IncomingMessage): Promise<void> {
  const { statusCode: status = 0 } = response;
  if (status < 200 || status >= 300) throw new S3Error(response, await readBody(response));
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

/** Formats an error response, for example as `NoSuchBucket: The specified bucket does not exist`. */
function formatError(xml: string, status: number): string {
  const parts = [findElement(xml, "Code"), findElement(xml, "Message")].filter((part) => part !== "");
  return parts.length === 0 ? `status ${status}` : parts.join(": ");
}

const entities = new Map<string, string>([
  ["amp", "&"],
  ["lt", "<"],
  ["gt", ">"],
  ["quot", '"'],
  ["apos", "'"],
]);

/** The text of the first element with this name; empty if there is none. */
export function findElement(xml: string, name: string): string {
  const text = new RegExp(`<${name}(?: [^>]*)?>([^<]*)</${name}>`).exec(xml)?.[1] ?? "";
  return text.replace(/&(#x?[0-9a-fA-F]+|\w+);/g, (whole, entity: string) => {
    if (!entity.startsWith("#")) return entities.get(entity) ?? whole;
    const digits = entity.slice(1);
    return String.fromCodePoint(Number(digits.startsWith("x") ? `0${digits}` : digits));
  });
}

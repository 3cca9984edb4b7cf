// The only parser of request targets. Members route by its result and proxies decide by it, so the two cannot disagree.
import type { HttpRequest } from "./http-handler.ts";

/** Requests to proxies may have an absolute URL (RFC 9112 section 3.2.2). */
const absoluteForm = /^https?:\/\/[^/?]*/i;

export interface RequestTarget extends Pick<HttpRequest, "path" | "query" | "rawQuery"> {
  /** Path and query as sent, without scheme and authority. */
  readonly originForm: string;
}

/** Splits a target. The path is neither decoded nor normalized. Bytes above 127, which HTTP/2 passes, are escaped. */
export function parseTarget(sent: string): RequestTarget {
  const rest = sent.replace(absoluteForm, "").replace(/[\x80-\xff]/g, (byte) => `%${byte.charCodeAt(0).toString(16)}`);
  const originForm = rest === "" || rest.startsWith("?") ? `/${rest}` : rest;
  const mark = originForm.indexOf("?");
  const rawQuery = mark < 0 ? "" : originForm.slice(mark + 1);
  const path = mark < 0 ? originForm : originForm.slice(0, mark);
  return { originForm, path, query: new URLSearchParams(rawQuery), rawQuery };
}

// The console's API is only for its own page, whatever --cors allows.
import { type HttpRequest, isSameOrigin } from "../../wire/http/index.ts";
import { consoleHeader } from "../contract.ts";

const headerName = consoleHeader.toLowerCase();

/** Why the request is rejected; undefined if it comes from the page. */
export function checkRequestOrigin(request: HttpRequest): string | undefined {
  const { headers, method } = request;
  if (!isSameOrigin(request)) return "the request comes from another site";
  if (headers.get(headerName) === undefined) return `missing the header ${consoleHeader}: page`;
  if (method === "POST" && !/^application\/json\b/i.test(headers.get("content-type") ?? "")) {
    return "missing the header Content-Type: application/json";
  }
  return undefined;
}

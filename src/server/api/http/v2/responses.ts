import { EtcdError, goJsonString } from "../../../../platform/base/index.ts";
import { errorJson, keysRoot, V2Error } from "../../../../store/v2store/index.ts";
import { type HttpResponse, textResponse } from "../../../../wire/http/index.ts";
import type { Member } from "../../../core/index.ts";

/** Headers of every response of the v2 API that is about the cluster. */
export type Headers = Readonly<Record<string, string>>;

/** Headers with the positions of the store and the raft log. */
export function raftHeaders(
  { raft }: Pick<Member, "raft">,
  index: number,
): Record<"X-Etcd-Index" | "X-Raft-Index" | "X-Raft-Term", string> {
  return {
    "X-Etcd-Index": String(index),
    "X-Raft-Index": String(raft.committedIndex),
    "X-Raft-Term": String(raft.appliedTerm),
  };
}

/** JSON with a line feed, as Go's encoder writes it. */
export function jsonLine(status: number, json: string, headers: Headers = {}): HttpResponse {
  return { status, headers: { ...headers, "Content-Type": "application/json" }, body: `${json}\n` };
}

/**
 * Converts an error to a v2 error response. An `EtcdError` becomes "Raft Internal Error" with its message.
 * @throws {Error} the given error, if it is neither an `EtcdError` nor a `V2Error`
 */
export function keyError(error: unknown, headers: Headers): HttpResponse {
  const rejection = error instanceof EtcdError ? new V2Error("raftInternal", error.message) : error;
  if (!(rejection instanceof V2Error)) throw error;
  const { httpStatus, index } = rejection;
  const indexHeader = { "X-Etcd-Index": String(index) };
  return jsonLine(httpStatus, errorJson(rejection, keysRoot), { ...headers, ...indexHeader });
}

/** The error format of all endpoints except /v2/keys. */
export function messageResponse(status: number, message: string, headers: Headers = {}): HttpResponse {
  return {
    status,
    headers: { ...headers, "Content-Type": "application/json" },
    body: `{"message":${goJsonString(message)}}`,
  };
}

/** Returns a 405 response, or undefined if the method is allowed. */
export function rejectMethod(method: string, ...allowed: string[]): HttpResponse | undefined {
  if (allowed.includes(method)) return undefined;
  const response = textResponse(405, "Method Not Allowed\n");
  return { ...response, headers: { ...response.headers, Allow: allowed.join(",") } };
}

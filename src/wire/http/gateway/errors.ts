import { StatusCode, type StatusError } from "../../grpc/index.ts";
import type { HttpResponse } from "../http-handler.ts";

/** From grpc-gateway's HTTPStatusFromCode. All other codes are 500. */
const httpStatuses: Readonly<Partial<Record<StatusCode, number>>> = {
  [StatusCode.ok]: 200,
  [StatusCode.cancelled]: 499,
  [StatusCode.invalidArgument]: 400,
  [StatusCode.deadlineExceeded]: 504,
  [StatusCode.notFound]: 404,
  [StatusCode.alreadyExists]: 409,
  [StatusCode.permissionDenied]: 403,
  [StatusCode.resourceExhausted]: 429,
  [StatusCode.failedPrecondition]: 400,
  [StatusCode.aborted]: 409,
  [StatusCode.outOfRange]: 400,
  [StatusCode.unimplemented]: 501,
  [StatusCode.unavailable]: 503,
  [StatusCode.unauthenticated]: 401,
};

export function toHttpStatus(code: StatusCode): number {
  return httpStatuses[code] ?? 500;
}

/** A google.rpc.Status as JSON. */
export function errorText({ code, message }: Pick<StatusError, "code" | "message">): string {
  return JSON.stringify({ code, ...(message !== "" && { message }) });
}

export function errorResponse(error: Pick<StatusError, "code" | "message">): HttpResponse {
  const { code, message } = error;
  return {
    status: toHttpStatus(code),
    headers: {
      "Content-Type": "application/json",
      ...(code === StatusCode.unauthenticated && { "WWW-Authenticate": headerText(message) }),
    },
    // Clients written for etcd 3.4 and 3.5, such as Patroni 3.0, read the message from `error`.
    body: JSON.stringify({ code, ...(message !== "" && { message, error: message }) }),
  };
}

/** Sanitizes a header value, as the text may come from a remote cluster. */
function headerText(text: string): string {
  return text.replace(/[^\x20-\x7e]/g, "?");
}

// Interprets the headers and trailers of a gRPC response (gRPC over HTTP/2; texts as in grpc-go).
import type { ResponseHead } from "../../wire/http2/index.ts";
import { ClientError, Status } from "../policy/index.ts";

const codeOfHttpStatus: Readonly<Record<number, number>> = {
  400: Status.internal,
  401: Status.unauthenticated,
  403: Status.permissionDenied,
  404: Status.unimplemented,
  429: Status.unavailable,
  502: Status.unavailable,
  503: Status.unavailable,
  504: Status.unavailable,
};

/** Returns an error if the initial headers are not those of a gRPC response. */
export function checkHeaders(headers: ResponseHead): ClientError | undefined {
  if (headers.get("grpc-status") !== undefined) return undefined;
  const httpStatus = headers.status;
  if (httpStatus !== 200) {
    const code = codeOfHttpStatus[httpStatus] ?? Status.unknown;
    const message = `unexpected HTTP status code received from server: ${httpStatus}`;
    return new ClientError({ code, message });
  }
  const contentType = headers.get("content-type") ?? "";
  if (/^application\/grpc($|[+;])/.test(contentType)) return undefined;
  const message = `received unexpected content-type "${contentType}"`;
  return new ClientError({ code: Status.unknown, message });
}

/** The error of the call; undefined for OK. */
export function parseStatus(trailers: ResponseHead): ClientError | undefined {
  const status = trailers.get("grpc-status");
  if (status === undefined) {
    const message = "server closed the stream without sending trailers";
    return new ClientError({ code: Status.internal, message });
  }
  if (status === "0") return undefined;
  if (!/^\d{1,10}$/.test(status)) {
    const message = `malformed grpc-status: "${status}"`;
    return new ClientError({ code: Status.internal, message });
  }
  const message = percentDecode(trailers.get("grpc-message") ?? "");
  return new ClientError({ code: Number(status), message });
}

/**
 * Decodes `grpc-message`: UTF-8 with %XX; a percent sign without two digits after it stands for itself. `text` is
 * latin1.
 */
function percentDecode(text: string): string {
  const bytes = text.replace(/%([0-9a-fA-F]{2})/g, (_, hex: string) => String.fromCharCode(Number.parseInt(hex, 16)));
  return Buffer.from(bytes, "latin1").toString("utf8");
}

const http2Names = [
  "NO_ERROR",
  "PROTOCOL_ERROR",
  "INTERNAL_ERROR",
  "FLOW_CONTROL_ERROR",
  "SETTINGS_TIMEOUT",
  "STREAM_CLOSED",
  "FRAME_SIZE_ERROR",
  "REFUSED_STREAM",
  "CANCEL",
  "COMPRESSION_ERROR",
  "CONNECT_ERROR",
  "ENHANCE_YOUR_CALM",
  "INADEQUATE_SECURITY",
  "HTTP_1_1_REQUIRED",
];
const refusedStream = 7;

const codeOfReset: Readonly<Record<number, number>> = {
  [refusedStream]: Status.unavailable,
  8: Status.cancelled,
  11: Status.resourceExhausted,
  12: Status.permissionDenied,
};

/** The server ended the stream with RST_STREAM. */
export function resetError(http2Code: number): ClientError {
  const name = http2Names[http2Code] ?? String(http2Code);
  return new ClientError({
    code: codeOfReset[http2Code] ?? Status.internal,
    message: `stream terminated by RST_STREAM with error code: ${name}`,
    isUnsent: http2Code === refusedStream,
  });
}

import { type ServiceError, status } from "@grpc/grpc-js";
import { ClientError } from "../light/index.ts";

/** Converts the gRPC library's error to the client's. */
export function fromServiceError(error: ServiceError, endpoint: string): ClientError {
  const { code, details } = error;
  return new ClientError({
    code,
    message: toGrpcGoMessage(code, details),
    endpoint,
    cause: error,
    isUnsent: code === status.UNAVAILABLE && details.startsWith("No connection established"),
  });
}

/** Replaces the library's own messages by those of grpc-go; the server's messages stay. */
function toGrpcGoMessage(code: number, details: string): string {
  if (code === status.DEADLINE_EXCEEDED && details.startsWith("Deadline exceeded")) {
    return "context deadline exceeded";
  }
  return details.replace(
    /^Received message larger than max \((\d+) vs (\d+)\)$/,
    "grpc: received message larger than max ($1 vs. $2)",
  );
}

export function isServiceError(error: unknown): error is ServiceError {
  return error instanceof Error && "code" in error && "details" in error && "metadata" in error;
}

// Why a connection failed, in the words of Go's net package, which operators know from etcd's own tools.

import { formatHostPort } from "../../platform/address/index.ts";
import { errorMessage } from "../../platform/base/index.ts";
import { HandshakeError } from "./dial-socket.ts";
import type { Endpoint } from "./endpoint.ts";
import { formatSystemError } from "./system-errors.ts";

interface SystemError {
  readonly code: string;
  readonly address: string | undefined;
}

/** If several addresses were tried, the first one's error is used. */
function findSystemError(error: unknown): SystemError | undefined {
  if (error instanceof AggregateError && error.errors.length > 0) {
    return findSystemError(error.errors[0]);
  }
  if (!(error instanceof Error) || !("code" in error)) return undefined;
  const address = "address" in error ? String(error.address) : undefined;
  return { code: String(error.code), address };
}

export function formatDialError(endpoint: Endpoint, error: unknown): string {
  if (error instanceof HandshakeError) {
    return `transport: authentication handshake failed: ${error.message}`;
  }
  return `transport: Error while dialing: ${formatCause(endpoint, error)}`;
}

function formatCause(endpoint: Endpoint, error: unknown): string {
  const system = findSystemError(error);
  const text = formatSystemError(system?.code ?? "");
  if (endpoint.kind === "unix") {
    return `dial unix ${endpoint.path}: connect: ${text ?? describeError(error)}`;
  }
  if (system?.code === "ENOTFOUND") return `dial tcp: lookup ${endpoint.host}: no such host`;
  const address = formatHostPort(system?.address ?? endpoint.host, endpoint.port);
  return `dial tcp ${address}: ${text === undefined ? describeError(error) : `connect: ${text}`}`;
}

function describeError(error: unknown): string {
  return errorMessage(error);
}

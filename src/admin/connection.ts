// Opens a client for the duration of an operation, and closes it afterwards.

import {
  type CallOptions,
  ClientError,
  type ClientOptions,
  formatUpstreamError,
  type UnaryCaller,
} from "../client/light/index.ts";
import { errorMessage } from "../platform/base/index.ts";
import { AdminError, type AdminErrorKind, invalidArgument } from "./error.ts";
import { system } from "./system.ts";

/** How to reach a cluster. */
export interface ConnectOptions {
  /** The options for a client that uses all endpoints. */
  readonly clientOptions: ClientOptions;
  /** The options to pass with each call. */
  readonly options: CallOptions;
}

/** Runs `work` with an authenticated client for `endpoints`. @throws {AdminError} */
export function withCaller<T>(
  connect: ConnectOptions,
  endpoints: readonly string[],
  work: (caller: UnaryCaller) => Promise<T>,
): Promise<T> {
  return withAuthenticated(connect, () => system().openClient({ ...connect.clientOptions, endpoints }), work);
}

/**
 * Runs `work` with a client for one endpoint. It does not log in beforehand, so rejected credentials show up as errors
 * of the individual calls.
 * @throws {AdminError}
 */
export async function withEndpoint<T>(
  { clientOptions }: ConnectOptions,
  endpoint: string,
  work: (caller: UnaryCaller) => Promise<T>,
): Promise<T> {
  const caller = await openClient(() => system().openClient({ ...clientOptions, endpoints: [endpoint] }));
  try {
    return await work(caller);
  } finally {
    caller.close();
  }
}

/** Opens a client, authenticates if a user is given, runs `work` and closes the client. @throws {AdminError} */
export async function withAuthenticated<C extends UnaryCaller, T>(
  { clientOptions: { credentials }, options }: ConnectOptions,
  open: () => C | Promise<C>,
  work: (client: C) => Promise<T>,
): Promise<T> {
  const client = await openClient(open);
  try {
    if (credentials !== undefined)
      await client.authenticate(options).catch((error) => rethrow(error, "authentication"));
    return await work(client);
  } catch (error) {
    return rethrow(error, "failed");
  } finally {
    client.close();
  }
}

async function openClient<C>(open: () => C | Promise<C>): Promise<C> {
  try {
    return await open();
  } catch (error) {
    throw invalidArgument(errorMessage(error), { cause: error });
  }
}

/** A failed call becomes an `AdminError` with upstream's message; other errors are unchanged. */
function rethrow(error: unknown, kind: AdminErrorKind): never {
  throw error instanceof ClientError ? new AdminError(formatUpstreamError(error), { kind, cause: error }) : error;
}

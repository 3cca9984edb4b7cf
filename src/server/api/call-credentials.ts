// How a client identifies itself in a call: with a token, or with the certificate of its connection.
import { EtcdError } from "../../platform/base/index.ts";
import { anonymous, type Identity } from "../../store/auth/index.ts";
import type { ServerCall } from "../../wire/grpc/index.ts";
import { intermediaryField, localClientMark } from "../../wire/http/index.ts";
import type { Member } from "../core/index.ts";

type CallCredentials = Parameters<Member["users"]["identify"]>[0];
export type Authenticator = Pick<Member["users"], "isAuthEnabled" | "identify">;
type Call = Pick<ServerCall, "metadata" | "peer">;

/** gRPC clients send `token`, clients of the JSON gateway send `authorization`, with or without "Bearer ". */
export function tokenIn(metadata: ServerCall["metadata"]): string | undefined {
  const token = metadata.get("token") ?? metadata.get("authorization");
  return token?.startsWith("Bearer ") ? token.slice("Bearer ".length) : token;
}

/** As in Go, the last of several CNs is used. */
export function findCommonName(peer: ServerCall["peer"]): string | undefined {
  return peer.commonNames[0];
}

export function extractCredentials({ metadata, peer }: Call): CallCredentials {
  return {
    token: tokenIn(metadata),
    /** A JSON gateway forwards calls over its own connection, so the certificate is not the client's. */
    commonName: () => (metadata.get(intermediaryField) === undefined ? findCommonName(peer) : undefined),
    hostUser: peer.proxy && metadata.getAll(intermediaryField).join() === localClientMark ? peer.proxy.user : undefined,
  };
}

/**
 * Returns the user whose permissions apply to a call now. A handler that waits keeps the result. A stream of requests
 * asks again for each one, because its token may have expired.
 * @throws {EtcdError} InvalidAuthToken
 */
export function identify({ users }: { readonly users: Authenticator }, call: Call): Identity {
  return users.isAuthEnabled ? users.identify(extractCredentials(call)) : anonymous;
}

/** For logs. Undefined if the call's token is unknown. */
export function findUser(identifyCall: () => Identity): string | undefined {
  try {
    return identifyCall().user;
  } catch (error) {
    if (error instanceof EtcdError) return undefined;
    throw error;
  }
}

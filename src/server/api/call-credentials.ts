// How a client identifies itself in a call: with a token, or with the certificate of its connection.
import type { Member } from "../core/index.ts";
import type { Caller } from "./method.ts";

type CallCredentials = Parameters<Member["users"]["identify"]>[0];
type Call = Pick<Caller, "metadata" | "peer">;

/** gRPC clients send `token`, clients of the JSON gateway send `authorization`, with or without "Bearer ". */
export function tokenIn(metadata: Caller["metadata"]): string | undefined {
  const token = metadata.get("token") ?? metadata.get("authorization");
  return token?.startsWith("Bearer ") ? token.slice("Bearer ".length) : token;
}

/** As in Go, the last of several CNs is used. */
export function commonNameOf(peer: Caller["peer"]): string | undefined {
  return peer.commonNames[0];
}

export function extractCredentials({ metadata, peer }: Call): CallCredentials {
  return {
    token: tokenIn(metadata),
    /** A JSON gateway forwards calls over its own connection, so the certificate is not the client's. */
    commonName: () => (metadata.get("grpcgateway-accept") === undefined ? commonNameOf(peer) : undefined),
  };
}

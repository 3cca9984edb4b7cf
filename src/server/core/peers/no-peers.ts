import type { PeerTransport } from "../../peer/index.ts";

/** The transport of a single member: there are no others. */
export function noPeers(): PeerTransport {
  const nobody = (id: bigint) => Promise.reject(new Error(`no transport to member ${id.toString(16)}`));
  return {
    send: () => undefined,
    sendSnapshot: (_, body) => body.close(),
    setMember: () => undefined,
    removeMember: () => undefined,
    activeSinceMs: () => undefined,
    findStoreKind: () => "upstream",
    queries: {
      version: nobody,
      renewLease: nobody,
      renewLeases: nobody,
      leaseTimeToLive: nobody,
      promote: nobody,
      hashKv: nobody,
    },
    stop: async () => undefined,
  };
}

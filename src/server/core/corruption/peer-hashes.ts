import type { PeerHash, PeerQueries } from "../../peer/index.ts";

export interface HashSources {
  readonly ownId: bigint;
  readonly cluster: { members(): readonly { readonly id: bigint }[] };
  readonly queries: Pick<PeerQueries, "hashKv">;
}

/** The hash of another member's data at some revision, or why there is none. */
export interface PeerHashResponse {
  readonly id: bigint;
  readonly response: PeerHash | Error;
}

/** Queries all other members concurrently. */
export function fetchPeerHashes(
  { ownId, cluster, queries }: HashSources,
  revision: number,
): Promise<readonly PeerHashResponse[]> {
  const others = cluster.members().filter(({ id }) => id !== ownId);
  return Promise.all(
    others.map(async ({ id }): Promise<PeerHashResponse> => {
      try {
        return { id, response: await queries.hashKv(id, revision) };
      } catch (error) {
        return { id, response: error instanceof Error ? error : new Error(String(error)) };
      }
    }),
  );
}

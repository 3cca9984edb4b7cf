// Fetches another member's store for a member that lost its own: over its peer URLs, or like `etcdctl snapshot save`
// from a member of upstream etcd, which has no other way. With authentication enabled, upstream etcd requires the
// client certificate of a root user.
import { createHash } from "node:crypto";
import { Client } from "../../client/core/index.ts";
import type { TlsOptions } from "../../client/light/index.ts";
import type { Clock, Logger } from "../../platform/base/index.ts";
import { etcdVersion } from "../../platform/config/index.ts";
import type { MemberIdentity, MemberPlace } from "../core/index.ts";
import { fetchPeerStore, type PeerRoutes, peerDialer, type StoreInbox } from "../peer/index.ts";

export interface StoreSources {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly inbox: StoreInbox;
  readonly ownPeerUrls: readonly string[];
  /** The TLS and HTTP proxy settings for connections to peer URLs. */
  readonly routes: PeerRoutes | undefined;
  /** The TLS options for connections to client URLs. */
  readonly tls: TlsOptions | undefined;
}

/** Size of the SHA-256 checksum that follows the store. */
const checksumBytes = 32;

/** @throws {Error} if the member sends no store, or the checksum is missing or wrong */
export async function* fetchStore(
  own: MemberIdentity,
  { peerUrls, clientUrls }: MemberPlace,
  sources: StoreSources,
): AsyncGenerator<Buffer> {
  const dialer = peerDialer(sources.routes);
  try {
    const body = await fromPeerUrls(peerUrls, {
      own: { ...own, peerUrls: () => sources.ownPeerUrls, serverVersion: etcdVersion },
      dial: dialer.dial,
      ...sources,
    });
    yield* verifyAndStripChecksum(body ?? fromClientUrls(clientUrls, sources.tls));
  } finally {
    dialer.close();
  }
}

/** undefined if the member does not serve its store at its peer URLs. */
async function fromPeerUrls(
  urls: readonly string[],
  source: Parameters<typeof fetchPeerStore>[1] & Pick<StoreSources, "logger">,
): Promise<AsyncIterable<Buffer> | undefined> {
  for (const url of urls) {
    try {
      return await fetchPeerStore(url, source);
    } catch (error) {
      source.logger.info("cannot fetch the store from a peer URL", { url, error: String(error) });
    }
  }
  return undefined;
}

async function* fromClientUrls(endpoints: readonly string[], tls: TlsOptions | undefined): AsyncGenerator<Buffer> {
  const attemptsMax = endpoints.length;
  const client = new Client({ endpoints, tls, whenUnreachable: "fail", attemptsMax });
  try {
    for await (const { blob } of client.snapshot({ withV2Store: true })) yield blob;
  } finally {
    client.close();
  }
}

export async function* verifyAndStripChecksum(pieces: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  const hash = createHash("sha256");
  /** The last bytes so far, which may be the checksum. */
  let tail = Buffer.alloc(0);
  for await (const piece of pieces) {
    const known = Buffer.concat([tail, piece]);
    const end = Math.max(0, known.length - checksumBytes);
    tail = Buffer.from(known.subarray(end));
    if (end === 0) continue;
    const store = known.subarray(0, end);
    hash.update(store);
    yield store;
  }
  if (!hash.digest().equals(tail)) throw new Error("the store was truncated or corrupted in transit");
}

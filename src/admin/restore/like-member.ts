// `restore --like`: finds the member that was restored first, and downloads its store. Only its peer port is used, as
// it serves no clients until it has a quorum.

import { httpGetStream, resolveClientSettings } from "../../client/light/index.ts";
import { type ClusterMember, etcdVersion, formatHexId } from "../../platform/base/index.ts";
import type { Settings } from "../../platform/config/index.ts";
import type { Account } from "../../platform/host/index.ts";
import { AdminError, invalidArgument } from "../error.ts";
import type { KnownMembers } from "../observe/known-members.ts";
import { queryPeerViews } from "../observe/peer-members.ts";
import { getPeerTls, type PeerState } from "../peer-queries.ts";
import { saveSnapshotFile } from "../snapshot-file.ts";

/** The idle timeout is long because the member reads its whole store before it sends the first byte. */
const storeSilenceMsMax = 10 * 60_000;

/** A restored member, whose cluster this machine's member is to be part of. */
export interface Model {
  /** The member's name or peer URL, as given with `--like`. */
  readonly label: string;
  readonly peerUrl: string;
  /** The cluster ID in hexadecimal. */
  readonly clusterId: string;
  readonly restored: NonNullable<PeerState["restored"]>;
  readonly members: readonly ClusterMember[];
  /** This machine's entry in `members`. */
  readonly own: ClusterMember;
}

interface Knowledge {
  readonly settings: Settings;
  readonly known: KnownMembers;
}

/** The member's clients need a certificate or a user, and this machine has presented no member's certificate. */
export class StoreDeniedError extends AdminError {}

/** @param like - a member's name or peer URL @throws {AdminError} */
export async function findModel(like: string, { settings, known }: Knowledge): Promise<Model> {
  const tls = getPeerTls(settings);
  let problem = "does not respond";
  for await (const peerUrl of listPeerUrls(like, { settings, known })) {
    const [view] = await queryPeerViews(tls, [peerUrl]);
    if (view === undefined) continue;
    const { members, state } = view;
    const isNamed = (id: string): boolean => members.some((one) => one.name === like && formatHexId(one.id) === id);
    // Another member may have taken over the address.
    if (state !== undefined && peerUrl !== like && !isNamed(state.member)) continue;
    problem = "has no restored data";
    if (state?.restored === undefined) continue;
    const own = findOwn(settings, { like, members });
    return { label: like, peerUrl, clusterId: state.clusterId, restored: state.restored, members, own };
  }
  throw new AdminError(`${like} ${problem}: restore it first`);
}

/**
 * Yields possible peer URLs of the member `like`: first the URLs that this machine knows, then those that the other
 * members list.
 * @throws {AdminError} for an unknown name
 */
async function* listPeerUrls(like: string, { settings, known }: Knowledge): AsyncGenerator<string, void> {
  if (like.includes("://")) return yield* [like];
  const configured = settings.initialCluster.map(({ name, peerUrls }) => {
    return { name, peerUrls: peerUrls.map(({ href }) => href) };
  });
  const near = [...known.members, ...configured];
  const urlsOf = (members: typeof near): string[] => [...new Set(members.flatMap(({ peerUrls }) => peerUrls))];
  const first = urlsOf(near.filter(({ name }) => name === like));
  yield* first;
  const tls = getPeerTls(settings);
  const far = (await queryPeerViews(tls, urlsOf(near))).flatMap(({ members }) => members);
  const more = urlsOf(far.filter(({ name }) => name === like)).filter((url) => !first.includes(url));
  if (first.length + more.length > 0) return yield* more;
  const names = [...new Set([...near, ...far].map(({ name }) => name).filter((name) => name !== ""))].join(", ");
  throw invalidArgument(`--like must be one of ${names}, or a peer URL: ${JSON.stringify(like)}`);
}

/** @throws {AdminError} */
function findOwn(
  { name, initialAdvertisePeerUrls }: Settings,
  { like, members }: { readonly like: string; readonly members: readonly ClusterMember[] },
): ClusterMember {
  const urls = initialAdvertisePeerUrls.map(({ href }) => href).sort();
  const own = members.find((member) => member.name === name && member.peerUrls.toSorted().join() === urls.join());
  if (own !== undefined) return own;
  const listed = members.map((member) => `${member.name}=${member.peerUrls.join()}`).join(", ");
  throw new AdminError(
    `the cluster of ${like} consists of ${listed}, without ${name}=${urls.join()}. Restore ${like} again with --initial-cluster, or add this machine with etcdctl cluster grow`,
  );
}

interface Download {
  readonly settings: Settings;
  readonly path: string;
  readonly owner: Account | undefined;
  readonly signal: AbortSignal;
}

/**
 * Downloads the store with the request of a member that has lost its own. This command serves no peer URL, so the
 * store cannot be delivered there.
 * @throws {StoreDeniedError | Error}
 */
export async function downloadStore(model: Model, { settings, path, owner, signal }: Download): Promise<void> {
  const { label, peerUrl, clusterId, own } = model;
  const secure = peerUrl.startsWith("https:") ? { tls: getPeerTls(settings) } : {};
  const { endpoints, tls } = resolveClientSettings({ endpoints: [peerUrl], ...secure });
  const headers = {
    "X-Server-From": formatHexId(own.id),
    "X-Server-Version": etcdVersion,
    "X-Etcd-Cluster-ID": clusterId,
  };
  const request = { path: "/appliance/store", tls, headers, signal };
  const { response } = await httpGetStream(endpoints[0]!, { ...request, silenceMsMax: storeSilenceMsMax });
  try {
    if (response.statusCode === 403) {
      throw new StoreDeniedError(`${label} protects its data, and sends it only to members with a peer certificate`);
    }
    if (response.statusCode !== 200) throw new Error(`${label} did not send its data: status ${response.statusCode}`);
    await saveSnapshotFile(path, response, { onOpened: () => {}, owner });
  } finally {
    response.destroy();
  }
}

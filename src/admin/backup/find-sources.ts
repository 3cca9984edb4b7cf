// Chooses the member to back up or record from: a configured endpoint, or else another member of the same cluster.

import {
  type CallOptions,
  ClientError,
  type ClientOptions,
  formatUpstreamError,
  type UnaryCaller,
} from "../../client/light/index.ts";
import { includesUrl } from "../../platform/address/index.ts";
import { formatHexId } from "../../platform/base/index.ts";
import { readRecordedMembers } from "../../store/datadir/layout/index.ts";
import { type ConnectOptions, withEndpoint } from "../connection.ts";
import { AdminError } from "../error.ts";
import { fetchMembers, findReadError } from "../observe/members.ts";
import { type ClusterState, type ClusterView, type RememberedMember, recallCluster } from "./state-files.ts";

/** Attempts at one endpoint before the next one is tried. */
const attemptsMax = 3;

/** The cluster, as the settings describe it at the moment. */
export interface BackupTarget {
  readonly connect: ConnectOptions;
  /** Whether the endpoints are those of this machine's member, which stays in its cluster when it moves. */
  readonly isOwnMember: boolean;
  /** The name of this machine's member, or undefined if the machine has no member. */
  readonly memberName?: string | undefined;
  /** The data directory of this machine's member, or undefined if the machine has no member. */
  readonly dataDir: string | undefined;
  /** The path of the shared CA's file on this machine, which need not exist. Undefined without TLS. */
  readonly sharedCaFile: string | undefined;
  /** The settings to save for the machines of a rebuilt cluster. Undefined if there is no settings file. */
  readonly settings?: Readonly<Record<string, string>> | undefined;
  /** See `ClusterFile`. */
  readonly backups?: Readonly<Record<string, string>>;
}

export interface Source {
  readonly endpoint: string;
  /** The options for a client that connects only to this endpoint. */
  readonly connect: ConnectOptions;
  /** Undefined if the endpoint does not identify its cluster. */
  readonly view: ClusterView | undefined;
  /** Why a linearizable read failed; undefined if the member has everything that was committed before. */
  readonly failure: string | undefined;
}

/**
 * Yields the members that have a quorum first, and probes each endpoint only when the caller needs another source. A
 * configured endpoint may belong to any cluster. Any other endpoint must belong to the cluster of a configured
 * endpoint, or to the cluster that `directory` or this machine's member remembers.
 */
export async function* findSources(
  target: BackupTarget,
  { directory, signal }: { readonly directory: string; readonly signal: AbortSignal },
): AsyncGenerator<Source> {
  const configured = target.connect.clientOptions.endpoints;
  const state = await recallCluster(directory);
  const remembered = state !== undefined && isForTarget(state, target) ? state.view : undefined;
  const recorded = await listRecordedMembers(target);
  const others = listClientUrls([...recorded, ...(remembered?.members ?? [])], configured);
  const withoutQuorum: Source[] = [];
  const endpoints = new Set([...configured, ...others]);
  const clusterIds = new Set<string | undefined>();
  for (const endpoint of endpoints) {
    if (signal.aborted) break;
    const source = await probeSource(target.connect, endpoint, signal);
    const { view } = source;
    if (!configured.includes(endpoint)) {
      if (!clusterIds.has(view?.clusterId) && !isRelated(view, { remembered, recorded })) continue;
    } else if (view !== undefined) {
      clusterIds.add(view.clusterId);
      for (const url of listClientUrls(view.members, configured)) endpoints.add(url);
    }
    if (source.failure === undefined) yield source;
    else withoutQuorum.push(source);
  }
  yield* withoutQuorum;
}

/** @throws {ClientError} */
export async function queryView(caller: UnaryCaller, options: CallOptions): Promise<ClusterView> {
  const { header, members } = await fetchMembers(caller, options);
  return { clusterId: formatHexId(header?.clusterId ?? 0n), members: members.map(toRemembered) };
}

/**
 * Returns the reason why writes saved from `before` may be missing from `after`, or undefined if both have the same
 * history. A recovery keeps the cluster ID, so it is recognized by the loss of all voters but one. Other membership
 * changes that look the same only cause an unnecessary backup.
 */
export function describeBreak(before: ClusterView | undefined, after: ClusterView | undefined): string | undefined {
  if (before === undefined || after === undefined) return undefined;
  if (before.clusterId !== after.clusterId) return "the cluster ID has changed";
  const voters = before.members.filter(({ isLearner }) => !isLearner);
  const left = voters.filter(({ id }) => after.members.some((member) => member.id === id));
  return left.length < voters.length && left.length <= 1
    ? "the cluster has lost its other members, as in a recovery"
    : undefined;
}

function toRemembered(member: Omit<RememberedMember, "id"> & { readonly id: bigint }): RememberedMember {
  const { id, name, peerUrls, clientUrls, isLearner } = member;
  return { id: formatHexId(id), name, peerUrls, clientUrls, isLearner };
}

async function listRecordedMembers({ dataDir, isOwnMember }: BackupTarget): Promise<RememberedMember[]> {
  if (dataDir === undefined || !isOwnMember) return [];
  return ((await readRecordedMembers(dataDir)) ?? []).map(toRemembered);
}

function withoutScheme(endpoint: string): string {
  return endpoint.replace(/^\w+:\/\//, "");
}

/** Whether the remembered state applies to this target. Endpoints not seen before may belong to another cluster. */
function isForTarget({ configured, view }: ClusterState, { connect, isOwnMember }: BackupTarget): boolean {
  const seen = [...configured, ...(view?.members ?? []).flatMap(({ clientUrls }) => clientUrls)].map(withoutScheme);
  return isOwnMember || connect.clientOptions.endpoints.some((endpoint) => seen.includes(withoutScheme(endpoint)));
}

/**
 * Returns the client URLs to try besides the configured ones. Learners are left out because they serve no watches. If a
 * configured endpoint uses TLS, plaintext URLs are left out too, so that credentials are never sent in the clear.
 */
export function listClientUrls(members: readonly RememberedMember[], configured: readonly string[]): string[] {
  const isSecure = (url: string): boolean => /^(https|unixs):/.test(url);
  const urls = members.filter(({ isLearner }) => !isLearner).flatMap(({ clientUrls }) => clientUrls);
  const tried = configured.map(withoutScheme);
  return [...new Set(urls)].filter(
    (url) => !tried.includes(withoutScheme(url)) && (isSecure(url) || !configured.some(isSecure)),
  );
}

interface Knowledge {
  readonly remembered: ClusterView | undefined;
  /** The members that are recorded in the data directory of this machine's member. */
  readonly recorded: readonly RememberedMember[];
}

/**
 * Whether the view is of the known cluster, or of a cluster that was restored on the same machines. A known address
 * alone proves nothing, because an unrelated cluster may have reused it.
 */
function isRelated(view: ClusterView | undefined, { remembered, recorded }: Knowledge): boolean {
  if (view === undefined) return false;
  if (view.clusterId === remembered?.clusterId) return true;
  if (view.members.some(({ id }) => recorded.some((member) => member.id === id))) return true;
  const known = [...recorded, ...(remembered?.members ?? [])];
  const isKnown = ({ name, peerUrls }: RememberedMember): boolean =>
    known.some((member) => member.name === name && member.peerUrls.some((url) => includesUrl(peerUrls, url)));
  return view.members.length > 1 && view.members.every(isKnown);
}

export async function probeSource(
  { clientOptions, options }: ConnectOptions,
  endpoint: string,
  signal: AbortSignal,
): Promise<Source> {
  const own: ClientOptions = {
    ...clientOptions,
    endpoints: [endpoint],
    whenUnreachable: "fail",
    attemptsMax,
    onFailedAttempt: () => {},
  };
  const connect = { clientOptions: own, options };
  const query = async (caller: UnaryCaller): Promise<Source> => {
    const error = await findReadError(caller, { ...options, signal });
    const view = await queryView(caller, { ...options, signal }).catch(ignoreClientError);
    return { endpoint, connect, view, failure: error && describeInnermost(error) };
  };
  return withEndpoint(connect, endpoint, query);
}

export function ignoreClientError(error: unknown): undefined {
  if (!(error instanceof ClientError)) throw error;
}

/** Returns the message of a server or connection error, and undefined for all other errors. */
export function describeRejection(error: unknown): string | undefined {
  // `withAuthenticated` has converted the client's errors.
  if (!(error instanceof AdminError)) return undefined;
  return error.cause instanceof ClientError ? describeInnermost(error.cause) : error.message;
}

/** Describes the root cause, which says more than the outer error that the endpoint is unreachable. */
function describeInnermost(error: ClientError): string {
  return error.cause instanceof ClientError ? describeInnermost(error.cause) : formatUpstreamError(error);
}

// Requests the members' hashes. `judgeHashes` compares them.
import { type CallOptions, ClientError, type UnaryCaller } from "../../client/light/index.ts";
import type { DataHash } from "../../platform/base/index.ts";
import { etcdserverpb, services } from "../../wire/protobuf/index.ts";
import { type ConnectOptions, withEndpoint } from "../connection.ts";
import { fetchHeader } from "./members.ts";

const { HashKV } = services["etcdserverpb.Maintenance"];

/** The member reads its whole database, and goes on reading after a timeout, so an early retry would only add work. */
const hashTimeoutMsMin = 600_000;

/** The header identifies the member, since the endpoint may be a proxy. @throws {ClientError} */
export async function fetchHash(
  caller: UnaryCaller,
  { revision, ...options }: CallOptions & { readonly revision: number },
) {
  const patient = { ...options, timeoutMs: Math.max(options.timeoutMs ?? 0, hashTimeoutMsMin) };
  const hashAt = (at: number) =>
    caller.unary(HashKV, etcdserverpb.HashKVRequest.create({ revision: BigInt(at) }), patient);
  // An idle cluster may be compacted at its current revision, which must then be requested as 0. By its number, a
  // member rejects it, or returns a hash that it cached before the compaction and loses at its next start.
  const current = (await fetchHeader(caller, options)).revision === revision ? await hashAt(0) : undefined;
  const { header, hash, compactRevision } = current?.header?.revision === revision ? current : await hashAt(revision);
  return { header, hash: { value: hash, compactRevision } };
}

interface Observed {
  readonly endpoint: string | undefined;
  readonly status: etcdserverpb.StatusResponse | undefined;
}

export interface Hashes<T> {
  readonly revision: number;
  readonly hashes: readonly (T & { readonly hash?: DataHash; readonly error?: ClientError })[];
}

/** Hashes members that have reported their status, at the latest revision that all of them had. */
export async function fetchHashes<T extends Observed>(
  connect: ConnectOptions,
  members: readonly T[],
): Promise<Hashes<T>> {
  const revision = Math.min(...members.map(({ status }) => status!.header!.revision));
  const work = (caller: UnaryCaller) => fetchHash(caller, { ...connect.options, revision });
  const hashes = members.map(async (member) => {
    try {
      return { ...member, hash: (await withEndpoint(connect, member.endpoint!, work)).hash };
    } catch (error) {
      if (!(error instanceof ClientError)) throw error;
      return { ...member, error };
    }
  });
  return { revision, hashes: await Promise.all(hashes) };
}

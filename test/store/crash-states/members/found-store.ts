import { etcdserverpb, services } from "../../../../src/wire/protobuf/index.ts";
import type { EtcdClient } from "../../../support/etcd-client.ts";
import type { FoundStore, History } from "../clients/history.ts";

const { LeaseLeasesRequest, PutRequest, RangeRequest } = etcdserverpb;
const { Put, Range } = services["etcdserverpb.KV"];
const { LeaseLeases } = services["etcdserverpb.Lease"];

const everything = { key: Buffer.from([0]), rangeEnd: Buffer.from([0]) };

/** Checks the data of a member started after a cut, and its next write. Returns what is wrong. */
export async function findStoreProblems(
  client: EtcdClient,
  { history, cutMs }: { readonly history: History; readonly cutMs: number },
): Promise<string[]> {
  const found = await foundStore(client);
  const problems = history.problems(found, cutMs);
  const revision = await writeOnce(client);
  if (revision === found.revision + 1) return problems;
  return [...problems, `the write after revision ${found.revision} gets revision ${revision}`];
}

/** All data of a member. @throws {Error} If it does not respond */
async function foundStore(client: EtcdClient): Promise<FoundStore> {
  const { header, kvs } = await client.request(Range, RangeRequest.create(everything));
  const { leases } = await client.request(LeaseLeases, LeaseLeasesRequest.create({}));
  return {
    revision: Number(header!.revision),
    pairs: new Map(
      kvs.map(({ key, value, lease, modRevision }) => [
        Buffer.from(key).toString(),
        { value: Buffer.from(value), lease, modRevision: Number(modRevision) },
      ]),
    ),
    leases: new Set(leases.map(({ id }) => id)),
  };
}

/** Returns the revision of a new write. @throws {Error} If it is rejected */
async function writeOnce(client: EtcdClient): Promise<number> {
  const request = PutRequest.create({ key: Buffer.from("after the cut") });
  return Number((await client.request(Put, request)).header!.revision);
}

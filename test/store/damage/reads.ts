// Every way in which stored data leaves a member.
import { createHash } from "node:crypto";
import { existsSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { openBolt } from "../../../src/store/backend/bolt/index.ts";
import { etcdserverpb, services } from "../../../src/wire/protobuf/index.ts";
import { requestV2 } from "../../server/v2/v2-client.ts";
import { runCommand } from "../../support/command.ts";
import type { CallOutcome, EtcdClient } from "../../support/etcd-client.ts";
import { ownCommand } from "../../support/own-command.ts";

const { AuthRoleGetRequest, AuthUserListRequest, LeaseLeasesRequest, RangeRequest, SnapshotRequest } = etcdserverpb;
const { Range } = services["etcdserverpb.KV"];
const { RoleGet, UserList } = services["etcdserverpb.Auth"];
const { LeaseLeases } = services["etcdserverpb.Lease"];
const { Snapshot } = services["etcdserverpb.Maintenance"];

export const keyCount = 60;
export const userName = "reader";
const everything = { key: Buffer.from([0]), rangeEnd: Buffer.from([0]) };
/** The others change at every start. */
const comparedBuckets = ["key", "lease", "authUsers", "authRoles"];
const sha256Bytes = 32;
const deadlineExceeded = 4;
const hangMs = 60_000;

export interface Subject {
  readonly client: EtcdClient;
  readonly endpoint: string;
  /** The oldest revision that can be read, and the newest. */
  readonly revisions: { readonly first: number; readonly last: number };
  /** A directory that does not exist. */
  readonly scratch: string;
}

/** What the member returned, by name. Items for which it returned an error are absent. */
export type Items = Map<string, string>;

type Read = (subject: Subject) => Promise<Items>;

function digest(value: unknown): string {
  const text = JSON.stringify(value, (_, field) => (typeof field === "bigint" ? `${field}` : field));
  return createHash("sha256").update(text).digest("hex");
}

function responseOf<Response>(outcome: CallOutcome<Response>): Response | undefined {
  if (outcome.kind === "answered") return outcome.response;
  if (outcome.error.code === deadlineExceeded) throw new Error("the member neither responds nor returns an error");
  return undefined;
}

async function ranges({ client, revisions }: Subject): Promise<Items> {
  const items: Items = new Map();
  const requests = new Map<string, Partial<etcdserverpb.RangeRequest>>();
  for (let n = 0; n < keyCount; n++) requests.set(`key ${n}`, { key: Buffer.from(`key ${n}`) });
  requests.set("all keys", everything);
  requests.set("all keys at the oldest revision", { ...everything, revision: BigInt(revisions.first) });
  for (const [name, request] of requests) {
    const response = responseOf(await client.call(Range, RangeRequest.create(request), { withinMs: hangMs }));
    if (response !== undefined) items.set(name, digest([response.header!.revision, response.count, response.kvs]));
  }
  return items;
}

/** Events are numbered, so that a missing one makes the later ones wrong. */
async function watch({ client, revisions }: Subject): Promise<Items> {
  const items: Items = new Map();
  const { promise, resolve, reject } = Promise.withResolvers<void>();
  const timer = setTimeout(() => reject(new Error(`the watch hangs after ${items.size} events`)), hangMs);
  const cancel = client.watch(
    { ...everything, startRevision: BigInt(revisions.first + 1), prevKv: true },
    {
      onResponse({ events, canceled }) {
        for (const event of events) items.set(`event ${items.size}`, digest(event));
        if (canceled || Number(events.at(-1)?.kv?.modRevision) >= revisions.last) resolve();
      },
      onError: () => resolve(),
    },
  );
  await promise.finally(() => {
    clearTimeout(timer);
    cancel();
  });
  return items;
}

async function readBuckets(snapshot: Buffer): Promise<Items> {
  const read = (offset: number, length: number) => Promise.resolve(snapshot.subarray(offset, offset + length));
  const file = await openBolt({ sizeBytes: snapshot.length - sha256Bytes, read });
  const items: Items = new Map();
  for (const bucket of comparedBuckets) {
    const hash = createHash("sha256");
    for await (const chunk of file.pairs(bucket)) for (const { key, value } of chunk) hash.update(key).update(value);
    items.set(`bucket ${bucket}`, hash.digest("hex"));
  }
  return items;
}

async function snapshot({ client }: Subject): Promise<Items> {
  const messages = responseOf(await client.collect(Snapshot, SnapshotRequest.create(), { withinMs: hangMs }));
  return messages === undefined ? new Map() : readBuckets(Buffer.concat(messages.map(({ blob }) => blob)));
}

/** A backup that is left in the directory must be right, even if the command has failed. */
async function backup({ endpoint, scratch }: Subject): Promise<Items> {
  const [program, ...own] = ownCommand("etcdctl");
  const args = [...own, "--endpoints", endpoint, "backup", "--directory", scratch];
  const { exit, stderr } = await runCommand(program, args, { timeoutMs: 2 * hangMs });
  const name = (exit === 0 || existsSync(scratch) ? readdirSync(scratch) : []).find((one) => one.endsWith(".db"));
  if (exit === 0 && name === undefined) throw new Error(`the command saved no backup: ${stderr}`);
  const items = name === undefined ? new Map() : await readBuckets(readFileSync(join(scratch, name)));
  rmSync(scratch, { recursive: true, force: true });
  return items;
}

async function others({ client, endpoint }: Subject): Promise<Items> {
  const leases = responseOf(await client.call(LeaseLeases, LeaseLeasesRequest.create()))?.leases;
  const v2 = await requestV2(endpoint, { method: "GET", path: "/v2/keys?recursive=true&sorted=true" }).catch(() => {});
  const found = {
    leases: leases?.map(({ id }) => id).sort(),
    users: responseOf(await client.call(UserList, AuthUserListRequest.create()))?.users,
    role: responseOf(await client.call(RoleGet, AuthRoleGetRequest.create({ role: userName })))?.perm,
    "v2 keys": v2?.status === 200 ? v2.body : undefined,
  };
  return new Map(
    Object.entries(found).flatMap(([name, value]) => (value === undefined ? [] : [[name, digest(value)]])),
  );
}

export const reads: Readonly<Record<string, Read>> = { ranges, watch, snapshot, backup, others };

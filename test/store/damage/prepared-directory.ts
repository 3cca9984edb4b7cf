// A stopped member's data directory that has every kind of file, with what the member returns while it is intact.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { mkdirSync, readdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Random } from "../../../src/platform/base/index.ts";
import { etcdserverpb, services } from "../../../src/wire/protobuf/index.ts";
import { addUsers, UserClient } from "../../server/auth/support/users.ts";
import { requestV2 } from "../../server/v2/v2-client.ts";
import { EtcdClient } from "../../support/etcd-client.ts";
import { MemberProcess } from "../durability/member-process.ts";
import type { Target } from "./damages.ts";
import { type Items, keyCount, reads, type Subject, userName } from "./reads.ts";

const { CompactionRequest, DefragmentRequest, DeleteRangeRequest, LeaseGrantRequest, PutRequest } = etcdserverpb;
const { Compact, DeleteRange, Put } = services["etcdserverpb.KV"];
const { LeaseGrant } = services["etcdserverpb.Lease"];
const { Defragment } = services["etcdserverpb.Maintenance"];

/** The WAL begins at a snapshot, so it cannot replace the store. */
export const memberFlags: readonly string[] = ["--snapshot-count=100", "--enable-v2", "--bcrypt-cost=4"];

/** The last file in name order that matches is the newest. The sealed segment is the first. */
const filePatterns = {
  "a sealed segment": /\.seg$/,
  "an unsealed segment": /\.seg$/,
  "a table of LevelDB": /\.ldb$/,
  "LevelDB's log": /\.log$/,
  "LevelDB's manifest": /MANIFEST-\d+$/,
  CURRENT: /CURRENT$/,
  "IN-USE": /IN-USE$/,
  "the WAL": /\.wal$/,
  "a snap file": /\.snap$/,
} as const;

export type FileKind = keyof typeof filePatterns;
export const fileKinds = Object.keys(filePatterns) as readonly FileKind[];

export interface PreparedDirectory {
  readonly revisions: Subject["revisions"];
  /** By the name of the read. */
  readonly expected: ReadonlyMap<string, Items>;
  /** Copies the directory, and returns a file of the copy. */
  copyTo(dataDir: string, kind: FileKind): Target;
}

export async function prepareDirectory(parent: string, random: Random): Promise<PreparedDirectory> {
  const [dataDir, earlier, intact] = [join(parent, "prepared"), join(parent, "earlier"), join(parent, "intact")];
  await withMember(dataDir, async (member) => {
    await addUsers(new UserClient(member.client), { [userName]: [{ kind: "READ", key: "key 1" }] });
    await write(member, { random, writes: 2 * keyCount });
  });
  copy(dataDir, earlier);
  const revisions = await withMember(dataDir, async (member) => {
    const first = await write(member, { random, writes: keyCount });
    await write(member, { random, writes: keyCount });
    await member.client.request(Compact, CompactionRequest.create({ revision: BigInt(first), physical: true }));
    // This seals the segment, and creates a table.
    await member.client.request(Defragment, DefragmentRequest.create());
    return { first, last: await write(member, { random, writes: keyCount / 2 }) };
  });
  assert.notEqual(findFile(dataDir, "a sealed segment"), findFile(dataDir, "an unsealed segment"));
  moveToNumberedDatabase(earlier, 1);
  moveToNumberedDatabase(dataDir, 2);

  copy(dataDir, intact);
  const expected = new Map<string, Items>();
  await withMember(intact, async (member) => {
    for (const [name, read] of Object.entries(reads)) {
      expected.set(name, await read({ ...member, revisions, scratch: join(parent, "backups") }));
      assert.ok(expected.get(name)!.size >= 4, `an intact member serves ${name}`);
    }
  });

  const copyTo = (to: string, kind: FileKind): Target => {
    copy(dataDir, to);
    const path = findFile(to, kind);
    assert.ok(path !== undefined, `the directory has ${kind}`);
    const usedBytes = readFileSync(path).findLastIndex((byte) => byte !== 0) + 1;
    return { path, usedBytes, earlierPath: findFile(earlier, kind) };
  };
  return { revisions, expected, copyTo };
}

type Member = Pick<Subject, "client" | "endpoint">;

async function withMember<Result>(dataDir: string, work: (member: Member) => Promise<Result>): Promise<Result> {
  const member = await MemberProcess.start(dataDir, memberFlags);
  const client = new EtcdClient(member.endpoint);
  try {
    return await work({ client, endpoint: member.endpoint });
  } finally {
    client.close();
    await member.stop();
  }
}

/** @returns the revision of the last write, which is a put */
async function write({ client, endpoint }: Member, { random, writes }: { random: Random; writes: number }) {
  const { id } = await client.request(LeaseGrant, LeaseGrantRequest.create({ ttl: 100_000n }));
  await requestV2(endpoint, { method: "PUT", path: `/v2/keys/${id}`, body: `value=${random.below(1_000)}` });
  let revision = 0;
  for (let n = 0; n < writes; n++) {
    const key = Buffer.from(`key ${random.below(keyCount)}`);
    if (n % 10 === 0) {
      await client.request(DeleteRange, DeleteRangeRequest.create({ key }));
      continue;
    }
    const request = PutRequest.create({ key, value: random.bytes(random.below(4_000)), lease: n % 4 === 0 ? id : 0n });
    revision = (await client.request(Put, request)).header!.revision;
  }
  return revision;
}

/** Sparse files stay sparse. */
function copy(from: string, to: string): void {
  execFileSync("cp", ["-a", "--sparse=always", from, to]);
}

/** Gives the store the layout that it has after a snapshot from the leader, which a single member never receives. */
function moveToNumberedDatabase(dataDir: string, number: number): void {
  const store = join(dataDir, "member/store");
  renameSync(store, `${store}.moved`);
  mkdirSync(store, { mode: 0o700 });
  renameSync(`${store}.moved`, join(store, `${number}`));
  writeFileSync(join(store, "IN-USE"), `${number}\n`);
}

function findFile(dataDir: string, kind: FileKind): string | undefined {
  const names = readdirSync(dataDir, { recursive: true, encoding: "utf8" });
  const matching = names.filter((name) => filePatterns[kind].test(name)).sort();
  const name = kind === "a sealed segment" ? matching[0] : matching.at(-1);
  return name === undefined ? undefined : join(dataDir, name);
}

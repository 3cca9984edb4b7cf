// Reads the users and roles of a snapshot or of a member's data, and changes nothing.
import { EtcdError } from "../../platform/base/index.ts";
import { RealClock } from "../../platform/host/index.ts";
import type { etcdserverpb } from "../../wire/protobuf/index.ts";
import { type AuthBuckets, type AuthStore, loadAuthStore } from "../auth/index.ts";
import { type BucketEntry, readRemains } from "../backend/index.ts";
import { decodeLogRequest } from "../snapshot/index.ts";
import { readPastDamage } from "../wal/index.ts";
import type { MemberTools } from "./data-dir.ts";
import type { MemberPaths } from "./layout/index.ts";
import { exists } from "./new-directory.ts";
import { openSnapshot } from "./open-snapshot.ts";

export type StoredAccounts = Pick<
  AuthStore,
  "isEnabled" | "revision" | "userNames" | "roleNames" | "rolesOf" | "permissionsOf" | "passwordHash"
>;

const authBuckets = ["auth", "authUsers", "authRoles"] as const;

/** Does not verify the checksum. @throws {Error} */
export async function readSnapshotAccounts(path: string): Promise<StoredAccounts> {
  const file = await openSnapshot(path);
  try {
    const names = await file.bolt.bucketNames();
    const buckets = new Map<string, BucketEntry[]>();
    for (const name of authBuckets.filter((one) => names.includes(one))) {
      const entries: BucketEntry[] = [];
      for await (const pairs of file.bolt.pairs(name)) {
        for (const { key, value } of pairs) entries.push({ key: Buffer.from(key), value: Buffer.from(value) });
      }
      buckets.set(name, entries);
    }
    return await load(buckets);
  } finally {
    await file.close();
  }
}

/**
 * The member may be running, and its other data may be damaged. The result includes the changes that only the WAL has.
 * @returns undefined if there is no member
 * @throws {Error} if the accounts are damaged or cannot be read
 */
export async function readMemberAccounts(
  { store, upstreamStore, wal }: MemberPaths,
  { disk, clock }: MemberTools,
): Promise<StoredAccounts | undefined> {
  if (!(await exists(store))) return (await exists(upstreamStore)) ? readSnapshotAccounts(upstreamStore) : undefined;
  const states = await readRemains(disk, store);
  const state = states.find(({ inexact }) => authBuckets.every((name) => !inexact.has(name)));
  if (state === undefined && states[0]!.position.index > 0) throw new Error(`the users in ${store} are damaged`);
  const auth = await load(state?.buckets ?? new Map());
  if (state !== undefined && !(await exists(wal))) return auth;
  const start = state?.position ?? { index: 0, term: 0 };
  const { entries } = await readPastDamage(disk, { dir: wal, clock, start });
  // Without a backend, only a WAL from the first entry on has the accounts.
  if (state === undefined && entries[0]?.index !== 1) throw new Error(`the users in ${store} are lost`);
  for (const entry of entries) {
    const found = decodeLogRequest(entry);
    try {
      if (found?.kind === "v3") applyChange(auth, found.request);
    } catch (error) {
      if (!(error instanceof EtcdError)) throw error;
    }
  }
  return auth;
}

function load(buckets: ReadonlyMap<string, readonly BucketEntry[]>): Promise<AuthStore> {
  const source: AuthBuckets = {
    get: async (bucket, key) => buckets.get(bucket)?.find((entry) => entry.key.equals(key))?.value,
    async *entries(bucket) {
      yield buckets.get(bucket) ?? [];
    },
    put() {},
    delete() {},
  };
  return loadAuthStore(source, new RealClock());
}

/** @throws {EtcdError} if a member would reject the request */
function applyChange(auth: AuthStore, request: etcdserverpb.InternalRaftRequest): void {
  const { username: user = "", authRevision: revision = 0 } = request.header ?? {};
  if (auth.findRejection({ user, revision }, { to: "administer" }) !== undefined) return;
  if (request.authEnable) auth.enable();
  if (request.authDisable) auth.disable();
  if (request.authUserAdd) auth.addUser(request.authUserAdd);
  if (request.authUserDelete) auth.deleteUser(request.authUserDelete);
  if (request.authUserChangePassword) auth.changePassword(request.authUserChangePassword);
  if (request.authUserGrantRole) auth.grantRole(request.authUserGrantRole);
  if (request.authUserRevokeRole) auth.revokeRole(request.authUserRevokeRole);
  if (request.authRoleAdd) auth.addRole(request.authRoleAdd);
  if (request.authRoleDelete) Array.from(auth.deleteRole(request.authRoleDelete));
  if (request.authRoleGrantPermission) auth.grantPermission(request.authRoleGrantPermission);
  if (request.authRoleRevokePermission) auth.revokePermission(request.authRoleRevokePermission);
}

// Compares the users and permissions of a cluster with those of a backup.
import type { CallOptions, ClientOptions, UnaryCaller } from "../../client/light/index.ts";
import type { AuthState } from "../../store/datadir/index.ts";
import { services } from "../../wire/protobuf/index.ts";
import { fetchPage } from "../fetch-page.ts";
import { ignoreClientError } from "./find-sources.ts";

const { AuthStatus } = services["etcdserverpb.Auth"];
const versionTimeoutMs = 3_000;

/** Upstream 3.5 sends AuthStatus through raft, and a member of 3.4 cannot apply that entry. */
export async function mayQueryAuth(options: ClientOptions): Promise<boolean> {
  const page = await fetchPage(options, { path: "/version", timeoutMs: versionTimeoutMs }).catch(() => undefined);
  return !/"etcdcluster":"3\.[0-4]\./.test(page?.text ?? "");
}

/** Undefined if the call fails, as it does without a quorum. Check `mayQueryAuth` first. */
export async function queryAuth(caller: UnaryCaller, options: CallOptions): Promise<AuthState | undefined> {
  const status = await caller.unary(AuthStatus, AuthStatus.request.create(), options).catch(ignoreClientError);
  return status && { isEnabled: status.enabled, revision: Math.max(1, status.authRevision) };
}

/** Undefined if the snapshot cannot be read. */
export async function readBackupAuth(path: string): Promise<AuthState | undefined> {
  const { readSnapshotAuth } = await import("../../store/datadir/index.ts");
  return readSnapshotAuth(path).catch(() => undefined);
}

export function isSameAuth(one: AuthState, other: AuthState | undefined): boolean {
  return one.isEnabled === other?.isEnabled && one.revision === other.revision;
}

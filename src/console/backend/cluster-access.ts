// Who a visitor of `etcdctl console` is to the cluster. The page polls, so these checks avoid calls that a member would
// audit as rejected, or add to its raft log.
import type { ConnectOptions } from "../../admin/connection.ts";
import { needsLogin } from "../../admin/observe/members.ts";
import { errorMessage, etcdErrors } from "../../platform/base/index.ts";
import { StatusCode, type StatusError } from "../../wire/grpc/index.ts";
import { etcdserverpb, services } from "../../wire/protobuf/index.ts";
import type { ConsoleHost } from "../contract.ts";
import { type ClusterDeps, queryTimeoutMs as timeoutMs } from "./cluster-deps.ts";

const { Range } = services["etcdserverpb.KV"];
const { MemberList } = services["etcdserverpb.Cluster"];
const { AuthStatus, UserList } = services["etcdserverpb.Auth"];

const anonymous = { token: undefined, timeoutMs };

/** A grant of the role root takes effect within this time, or at the next login. */
const denialKeptMs = 5 * 60_000;
/** After a revocation of that role, this machine's files stay visible for this time at most. */
const approvalKeptMs = 60_000;
/** Beyond this, the oldest verdict is forgotten. */
const verdictsMax = 1_000;

export interface AccessDeps extends ClusterDeps {
  /** The CN of the command's client certificate. */
  readonly commonName: string | undefined;
  /** Returns the wall-clock time. */
  readonly now: () => Date;
}

interface Verdict {
  readonly check: Promise<unknown>;
  readonly atMs: number;
  keptMs: number;
}

export class ClusterAccess {
  readonly #deps: AccessDeps;
  readonly #verdicts = new Map<string | undefined, Verdict>();

  constructor(deps: AccessDeps) {
    this.#deps = deps;
  }

  /** Describes calls without a token. @param isAuthEnabled undefined if the members do not report it */
  async describe(isAuthEnabled: boolean | undefined): Promise<Pick<ConsoleHost, "needsLogin" | "user">> {
    const { commonName, connect, gateway } = this.#deps;
    const { credentials } = connect.clientOptions;
    if (credentials !== undefined)
      return { needsLogin: false, ...("user" in credentials && { user: credentials.user }) };
    if (isAuthEnabled === false) return { needsLogin: false };
    if (isAuthEnabled && commonName === undefined) return { needsLogin: true };
    // An appliance lists its members for every user, whereas the user may lack the permission to read.
    const call = isAuthEnabled
      ? gateway.call(MemberList, etcdserverpb.MemberListRequest.create(), anonymous)
      : this.#read();
    const failure = await call.then(() => "", errorMessage);
    if (failure === etcdErrors.UserEmpty.message) return { needsLogin: true };
    if (commonName === undefined) return { needsLogin: false };
    // The client certificate names a user only while authentication is enabled.
    const isUser =
      isAuthEnabled ||
      needsLogin(failure) ||
      (await gateway.call(AuthStatus, etcdserverpb.AuthStatusRequest.create(), anonymous).then(
        ({ enabled }) => enabled,
        (error) => needsLogin(errorMessage(error)),
      ));
    return { needsLogin: false, ...(isUser && { user: commonName }) };
  }

  /** @throws {StatusError} unless the visitor has the role root or authentication is disabled; also without a quorum */
  async requireRoot(token: string | undefined): Promise<void> {
    const { commonName, connect, gateway, now } = this.#deps;
    const listUsers = () => gateway.call(UserList, etcdserverpb.AuthUserListRequest.create(), { token, timeoutMs });
    if (token === undefined && commonName === undefined && connect.clientOptions.credentials === undefined) {
      // Without a user, a read succeeds only while authentication is disabled. A CORRUPT alarm rejects all reads.
      await this.#read().catch((error: StatusError) =>
        error.code === StatusCode.dataLoss ? listUsers() : Promise.reject(error),
      );
      return;
    }
    const atMs = now().getTime();
    const known = this.#verdicts.get(token);
    if (known !== undefined && Math.abs(atMs - known.atMs) < known.keptMs) return void (await known.check);
    const verdict: Verdict = { check: listUsers(), atMs, keptMs: approvalKeptMs };
    this.#verdicts.delete(token);
    if (this.#verdicts.size >= verdictsMax) this.#verdicts.delete(this.#verdicts.keys().next().value);
    this.#verdicts.set(token, verdict);
    await verdict.check.catch((error: StatusError) => {
      verdict.keptMs = error.code === StatusCode.permissionDenied ? denialKeptMs : 0;
      throw error;
    });
  }

  /** False only if the cluster has said so. */
  mayAdminister(token: string | undefined): Promise<boolean> {
    return this.requireRoot(token).then(
      () => true,
      (error) => !needsLogin(errorMessage(error)),
    );
  }

  /**
   * The connection settings for a visitor. They have the gateway's token instead of a password, as each login is an
   * entry in the raft log. With `via`, a reverse proxy does not apply its host user.
   */
  async connectAs(token: string | undefined, { isUpstream }: { isUpstream: boolean }): Promise<ConnectOptions> {
    const { connect, gateway } = this.#deps;
    const { credentials, ...clientOptions } = connect.clientOptions;
    // This renews an expired token, which upstream etcd 3.4 accepts for a status or a member list.
    if (isUpstream && credentials !== undefined) await this.#read().catch(() => {});
    const login =
      token === undefined
        ? await gateway.listOwnCredentials(timeoutMs).catch(() => undefined)
        : [["token", token] as const];
    const options = { ...connect.options, metadata: [["via", "2 etcd-console"] as const, ...(login ?? [])] };
    // If the login has failed, the findings say why.
    return login === undefined ? { ...connect, options } : { clientOptions, options };
  }

  #read(): Promise<unknown> {
    const request = etcdserverpb.RangeRequest.create({ key: Buffer.from([0]), countOnly: true });
    return this.#deps.gateway.call(Range, request, anonymous);
  }
}

// Requests that change users and roles.

import { etcdError } from "../../platform/base/index.ts";
import { type AnyMessage, etcdserverpb } from "../../wire/protobuf/index.ts";
import type { RequiredPermission } from "../auth/index.ts";
import { hasV34Members } from "../membership/index.ts";
import type { ReplicatedState } from "./replicated-state.ts";
import { begin, type Steps, type Unfinished } from "./steps.ts";

type InternalRaftRequest = etcdserverpb.InternalRaftRequest;
const { AuthUserAddRequest, AuthUserChangePasswordRequest } = etcdserverpb;

/** Names in a request: of a user, a role, or both. */
interface Named extends AnyMessage {
  readonly name?: string;
  readonly user?: string;
  readonly role?: string;
}

const administer = (): readonly RequiredPermission[] => [{ to: "administer" }];

/** @param done - upstream etcd's log message */
function change<Request extends Named>(done: string, make: (state: ReplicatedState, request: Request) => void) {
  return {
    touchesData: false,
    permissions: administer,
    apply(state: ReplicatedState, request: Request): void {
      make(state, request);
      log(done, state, request);
    },
  };
}

/** Like `change`, for a change that may need several steps. */
function changeInSteps<Request extends Named>(
  done: string,
  make: (state: ReplicatedState, request: Request) => Steps<void>,
) {
  const steps = function* (state: ReplicatedState, request: Request): Steps<void> {
    yield* make(state, request);
    log(done, state, request);
  };
  return {
    touchesData: false,
    permissions: administer,
    apply: (state: ReplicatedState, request: Request): Unfinished<void> | void => begin(steps(state, request)),
  };
}

function log(done: string, { logger, auth }: ReplicatedState, request: Named): void {
  const { name, user, role } = request;
  logger.info(done, { name: user ?? name, role, "auth-revision": auth.revision });
}

/** Entries for the table of request handlers. */
export const authHandlers = {
  authEnable: change("enabled authentication", ({ auth }) => auth.enable()),
  authDisable: change("disabled authentication", ({ auth, tokens }) => {
    auth.disable();
    tokens.clear();
  }),
  /**
   * The proposing member has already checked the password, and checks afterwards that the auth revision has not
   * changed. The result is the entry's index, which becomes part of a simple token.
   */
  authenticate: {
    touchesData: false,
    apply(
      { auth, tokens }: ReplicatedState,
      { name, simpleToken }: etcdserverpb.InternalAuthenticateRequest,
      { index }: { readonly index: number },
    ): number {
      if (!auth.isEnabled) throw etcdError("AuthNotEnabled");
      if (auth.passwordHash(name) === undefined) throw etcdError("AuthFailed");
      tokens.admit(name, simpleToken);
      return index;
    },
  },
  authUserAdd: change("added a user", ({ auth }, request: etcdserverpb.AuthUserAddRequest) => auth.addUser(request)),
  authUserDelete: change("deleted a user", ({ auth, tokens }, request: etcdserverpb.AuthUserDeleteRequest) => {
    auth.deleteUser(request);
    tokens.forget(request.name);
  }),
  authUserChangePassword: change(
    "changed a password of a user",
    ({ auth, tokens }, request: etcdserverpb.AuthUserChangePasswordRequest) => {
      auth.changePassword(request);
      tokens.forget(request.name);
    },
  ),
  authUserGrantRole: change("granted a role to a user", ({ auth }, request: etcdserverpb.AuthUserGrantRoleRequest) =>
    auth.grantRole(request),
  ),
  authUserRevokeRole: change(
    "revoked a role from a user",
    ({ auth }, request: etcdserverpb.AuthUserRevokeRoleRequest) => auth.revokeRole(request),
  ),
  authRoleAdd: change("created a role", ({ auth }, request: etcdserverpb.AuthRoleAddRequest) => auth.addRole(request)),
  authRoleDelete: changeInSteps("deleted a role", ({ auth }, request: etcdserverpb.AuthRoleDeleteRequest) =>
    auth.deleteRole(request),
  ),
  authRoleGrantPermission: change(
    "granted a permission to a role",
    ({ auth, cluster }, request: etcdserverpb.AuthRoleGrantPermissionRequest) =>
      // etcd 3.4 accepts a permission with an empty range. While such members exist, all must accept it to stay
      // consistent.
      auth.grantPermission(request, { allowsEmptyRanges: hasV34Members(cluster.version) }),
  ),
  authRoleRevokePermission: change(
    "revoked a permission from a role",
    ({ auth }, request: etcdserverpb.AuthRoleRevokePermissionRequest) => auth.revokePermission(request),
  ),
};

/** Returns the plaintext password that a 3.4 member puts in a request. Each member hashes it before applying it. */
export function findPlaintextPassword(request: InternalRaftRequest): string | undefined {
  const { authUserAdd, authUserChangePassword } = request;
  const { password = "", hashedPassword = "" } = authUserAdd ?? authUserChangePassword ?? {};
  const isWanted = !authUserAdd?.options?.noPassword;
  return isWanted && password !== "" && hashedPassword === "" ? password : undefined;
}

/** The request with a hash instead of its password. */
export function withPasswordHash(request: InternalRaftRequest, hashedPassword: string): InternalRaftRequest {
  const hashed = { password: "", hashedPassword };
  const { authUserAdd, authUserChangePassword } = request;
  return {
    ...request,
    ...(authUserAdd && { authUserAdd: AuthUserAddRequest.create({ ...authUserAdd, ...hashed }) }),
    ...(authUserChangePassword && {
      authUserChangePassword: AuthUserChangePasswordRequest.create({ ...authUserChangePassword, ...hashed }),
    }),
  };
}

import { type Clock, EtcdError, isExactText, type Logger, sleep } from "../../platform/base/index.ts";
import type { Identity } from "../../store/auth/index.ts";
import { etcdserverpb } from "../../wire/protobuf/index.ts";
import type { Member } from "../core/index.ts";

const { AuthEnableRequest, AuthUserAddRequest, AuthUserGrantRoleRequest } = etcdserverpb;
const { AuthUserChangePasswordRequest, AuthUserDeleteRequest } = etcdserverpb;

/** Set by the container. A member that is given this password enables authentication before it serves clients. */
export const rootPasswordVariable = "APPLIANCE_CONTAINER_ROOT_PASSWORD";

/** Retry interval while the cluster has no leader. */
const pauseMs = 500;

class InvalidPasswordError extends Error {
  override readonly message = "Cannot use ETCD_ROOT_PASSWORD: it is not UTF-8, or contains U+FFFD; set it in UTF-8";
}

interface Deps {
  readonly clock: Clock;
  readonly logger: Logger;
  isStopping(): boolean;
}

/** Unless authentication is enabled, gives root this password and enables it. Other members may do the same. */
export async function requireLogins(
  { users }: Pick<Member, "users">,
  password: string,
  { clock, logger, isStopping }: Deps,
): Promise<void> {
  const nobody = users.identify({ token: undefined, commonName: () => undefined });
  while (!users.isAuthEnabled && !isStopping()) {
    try {
      if ((await users.status(nobody)).isEnabled) return;
      if (!isExactText(password)) throw new InvalidPasswordError();
      await setRootPassword(users, password, nobody);
      const authUserGrantRole = AuthUserGrantRoleRequest.create({ user: "root", role: "root" });
      await users.change({ authUserGrantRole }, nobody);
      await users.change({ authEnable: AuthEnableRequest.create() }, nobody);
      logger.info("enabled authentication, with the given password for the user root");
    } catch (error) {
      if (users.isAuthEnabled) return;
      if (error instanceof InvalidPasswordError) throw error;
      if (error instanceof EtcdError && error.kind === "PasswordTooLong") throw error;
      logger.warn("cannot enable authentication yet", { error: String(error) });
      await sleep(clock, pauseMs);
    }
  }
}

/** Data from a snapshot, or from before `auth disable`, can have the user with another password or without one. */
async function setRootPassword(users: Member["users"], password: string, caller: Identity): Promise<void> {
  const root = { name: "root", password };
  const add = (): Promise<void> => users.add(AuthUserAddRequest.create(root), caller);
  if (await succeeds(add(), "UserAlreadyExist")) return;
  if (await succeeds(users.changePassword(AuthUserChangePasswordRequest.create(root), caller), "PasswordNotAllowed"))
    return;
  await users.change({ authUserDelete: AuthUserDeleteRequest.create({ name: root.name }) }, caller);
  await add();
}

/** @returns false for the expected error, and throws any other */
async function succeeds(change: Promise<void>, expected: EtcdError["kind"]): Promise<boolean> {
  try {
    await change;
    return true;
  } catch (error) {
    if (error instanceof EtcdError && error.kind === expected) return false;
    throw error;
  }
}

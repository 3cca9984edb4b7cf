import { type Clock, EtcdError, isExactText, type Logger, sleep } from "../../platform/base/index.ts";
import { etcdserverpb } from "../../wire/protobuf/index.ts";
import type { Member } from "../core/index.ts";

const { AuthEnableRequest, AuthUserAddRequest, AuthUserGrantRoleRequest } = etcdserverpb;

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

/**
 * Enables authentication, and creates the user root with this password if it is missing. Other members may do the same
 * concurrently.
 */
export async function requireLogins(
  { users }: Pick<Member, "users">,
  password: string,
  { clock, logger, isStopping }: Deps,
): Promise<void> {
  const nobody = users.identify({ token: undefined, commonName: () => undefined });
  const root = { name: "root", password };
  while (!users.isAuthEnabled && !isStopping()) {
    try {
      if ((await users.status(nobody)).isEnabled) return;
      if (!isExactText(password)) throw new InvalidPasswordError();
      await users.add(AuthUserAddRequest.create(root), nobody).catch((error: unknown) => {
        if (!(error instanceof EtcdError && error.kind === "UserAlreadyExist")) throw error;
      });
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

import { access, constants } from "node:fs/promises";
import { type Account, findAccessError, type Right } from "../../platform/host/index.ts";

/** Like `findAccessError`, which reads only the modes, but also notices a read-only file system. */
export async function findWriteError(
  account: Account,
  path: string,
  rights: readonly Right[],
): Promise<string | undefined> {
  const refusal = await access(path, constants.W_OK).catch((error: Error) => error.message);
  return (await findAccessError(account, path, rights)) ?? refusal ?? undefined;
}

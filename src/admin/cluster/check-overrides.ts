// etcdctl cluster check-settings: validates a new /etc/default/etcd before configuration management installs it.

import { mkdtempDisposable, readFile, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { readMemberSettings } from "../certs/host-settings.ts";
import { checkConf } from "../check-conf.ts";
import { AdminError, ioFailure } from "../error.ts";
import { formatFindings } from "../init/check-staged.ts";
import { existingConf } from "../init/conf-file.ts";
import { editConf, parseConf } from "../init/edit-conf.ts";
import type { LocalOptions } from "./options.ts";

/** @returns warnings @throws {AdminError} if etcd could not start with these variables on top of its settings file */
export async function checkOverrides(
  path: string,
  { env, settingsFile }: Pick<LocalOptions, "env" | "settingsFile">,
): Promise<string[]> {
  const overrides = await readFile(path).catch(({ message }: Error) => {
    throw ioFailure(`cannot read ${path}: ${message}`);
  });
  const { bytes, kind } = await existingConf(settingsFile);
  await using directory = await mkdtempDisposable(join(tmpdir(), "etcdctl-"));
  const combined = join(directory.path, "combined.conf");
  await writeFile(combined, editConf(bytes, parseConf(overrides)));
  // Only the values can be checked before the machine has addresses and certificates. etcdctl init checks the rest.
  if (kind !== "changed") return readMemberSettings(combined).then(() => []);
  const checked = await checkConf(["--config-file", combined], env);
  if (checked.startable) return formatFindings(checked);
  throw new AdminError(["etcd could not start with these settings:", ...formatFindings(checked)].join("\n"));
}

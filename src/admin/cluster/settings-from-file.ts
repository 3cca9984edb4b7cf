// etcdctl init --from, with the join file of `cluster set`: changes this member's settings, and restarts it.

import { planBackupSetup } from "../backup/cluster-backups.ts";
import { readMemberSettings } from "../certs/host-settings.ts";
import { AdminError } from "../error.ts";
import { localizeSettings, type PortableSettings } from "../init/operator-settings.ts";
import { readServiceState } from "../service-state.ts";
import { checkStartable } from "../settings/check-startable.ts";
import { MachineConfig } from "../settings/machine-config.ts";
import { findUnitName } from "../unit-name.ts";
import type { SettingsJoinFile } from "./join-file.ts";
import { readDataIds, startLocalMember } from "./local-member.ts";
import type { LocalOptions } from "./options.ts";
import type { Step, Task } from "./steps.ts";

/** The fields of the JSON output, from which `cluster set` plans. */
export interface SettingsEffect {
  readonly restarts: boolean;
  /** The present values of the variables; empty for one that is not set. */
  readonly previous: PortableSettings;
}

/**
 * @param restart - By default, this restarts the unit.
 * @throws {AdminError} if the member could not start with the new settings
 */
export async function planSettingsFromFile(
  file: SettingsJoinFile,
  options: LocalOptions,
  restart: Step["run"] = () => startLocalMember(options),
): Promise<Task & { readonly details: SettingsEffect }> {
  const { name, address, clusterId } = file;
  const { env, settingsFile } = options;
  const old = await MachineConfig.read(settingsFile);
  const changes = localizeSettings(file.settings, address);
  // The present settings may be invalid, and about to be corrected.
  const config = await old.edit(changes);
  const settings = await readMemberSettings(config);
  if (settings.name !== name || (await readDataIds(settings.dataDir, settingsFile))?.clusterId !== clusterId) {
    throw new AdminError(`this machine is not the member ${name} of cluster ${clusterId}`);
  }
  const present = new Map([...old.values, ...old.overrides]);
  const previous = Object.fromEntries([...changes.keys()].map((variable) => [variable, present.get(variable) ?? ""]));
  const differs = [...changes].some(([variable, value]) => previous[variable] !== value);
  const state = await readServiceState(settingsFile);
  // Without a unit, nothing tells whether an interrupted run has restarted the member.
  const isPending = !state?.isRunning || state.changedSettings.some((variable) => changes.has(variable));
  const restarts = changes.size > 0 && (differs || isPending || file.alwaysRestarts === true);
  if (restarts) await checkStartable(config, { env });
  const writing: Step = {
    text: `write ${[...changes.keys()].join(", ")} to ${config.path}`,
    run: () => config.write().then(() => undefined),
    async undo(reporter) {
      const restored = await config.revert();
      if (restored !== undefined) await restart(reporter);
      return restored;
    },
  };
  const steps = [
    ...(differs ? [writing] : []),
    ...(restarts ? [{ text: `restart ${name}`, stops: findUnitName(settingsFile), recurs: true, run: restart }] : []),
  ];
  if (file.backups !== undefined) steps.unshift(...(await planBackupSetup(file.backups, options)));
  const title = steps.length > 0 ? `Change the settings of ${name}` : `${name} has these settings`;
  return { title, notes: [], steps, details: { restarts, previous } };
}

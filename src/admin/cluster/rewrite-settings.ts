// The settings file of a machine that joins a cluster, as a member or as a proxy.

import { settingByVariable } from "../../platform/config/index.ts";
import { describeLostSettings, listEdits, localizeSettings } from "../init/operator-settings.ts";
import { type JoinPlan, joinSettings, type ProxyPlan, proxySettings, recommendSettings } from "../init/plan.ts";
import { withRenewal } from "../init/secure-cluster.ts";
import type { Reporter } from "../reporter.ts";
import { type CheckOptions, checkStartable } from "../settings/check-startable.ts";
import { fillConf } from "../settings/conf-file.ts";
import type { ConfValues } from "../settings/edit-conf.ts";
import { MachineConfig } from "../settings/machine-config.ts";
import { describeOtherOwner } from "./local-member.ts";
import type { SetupOptions } from "./options.ts";

type Joining = ProxyPlan | (JoinPlan & { readonly initialCluster: string });

export interface Rewrite {
  readonly isNeeded: boolean;
  readonly path: string;
  /** Names the settings that the new file does not keep. */
  readonly notes: readonly string[];
  /** Writes the file, and keeps a copy of an edited one. @throws {AdminError} */
  write(reporter: Reporter): Promise<string>;
}

/**
 * Plans and checks the new settings. Those of the same member or proxy are edited in place, and others are replaced.
 * @throws {AdminError}
 */
export async function planRewrite(plan: Joining, options: SetupOptions & CheckOptions): Promise<Rewrite> {
  const { now } = options;
  const old = await MachineConfig.read(options.settingsFile);
  const role = plan.kind === "proxy" ? "proxy" : "member";
  const isEdited = old.values.size > 0 && (await describeOtherOwner(old, { name: plan.name, role })) === undefined;
  const planned = new Map([
    ...(plan.kind === "proxy"
      ? proxySettings(plan)
      : [
          ...listInherited(plan, [...(isEdited ? old.values.keys() : []), ...old.overrides.keys()]),
          ...joinSettings(await withRenewal(plan, options), plan.initialCluster),
        ]),
    ...localizeSettings(options.givenSettings, plan.address),
  ]);
  if (options.isRecommended) {
    const replaced = listEdits(old.values, planned);
    const kept = [...old.values].filter(([variable]) => isEdited && !replaced.has(variable));
    for (const pair of recommendSettings(plan, new Map([...kept, ...planned, ...old.overrides]))) planned.set(...pair);
  }
  const edits = listEdits(old.values, planned);
  const what = `${role === "proxy" ? "a proxy" : "a joining member"}, ${plan.name}`;
  const title = `Written by etcdctl init on ${now().toISOString().slice(0, 10)}: ${what}.`;
  const config = await (isEdited ? old.edit(edits, { keepsOverrides: true }) : old.replace(fillConf(planned, title)));
  const { path } = config;
  const isNeeded = config.changed.length > 0;
  const warnings = isNeeded ? await checkStartable(config, { ...options, addsMember: true }) : [];
  const isYaml = old.isSetUp && old.values.size === 0;
  return {
    isNeeded,
    path,
    notes: isYaml ? [`nothing of ${path} is carried over`] : describeLostSettings(old.values, config.values),
    async write(reporter) {
      if (!isNeeded) return `${path} is up to date`;
      for (const line of warnings) reporter.warn(line);
      const kept = await config.write({ keepsOldAt: now() });
      return kept.length === 0 ? `wrote ${path}` : `wrote ${path}; the old file is kept as ${kept.join(" and ")}`;
    },
  };
}

function listInherited({ address, inherited = {} }: Extract<Joining, JoinPlan>, kept: readonly string[]): ConfValues {
  // Settings are compared instead of variables, because only one of a setting's aliases may be set.
  const identify = (variable: string): string | undefined => settingByVariable.get(variable)?.name;
  const own = new Set(kept.map(identify));
  return new Map([...localizeSettings(inherited, address)].filter(([variable]) => !own.has(identify(variable))));
}

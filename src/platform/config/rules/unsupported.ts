import { ConfigError } from "../config-error.ts";
import type { ConfigWarning } from "../readers/parsed-source.ts";
import { describeSource } from "../source.ts";
import { rowOf, type SettingName, settingNames } from "../table/settings-table.ts";
import type { Resolved } from "./rule.ts";

/**
 * One error for each setting that requests something this version does not support yet.
 * @param use - Where the settings are needed: at every start, or to find the cluster of a member without data.
 */
export function unsupported(resolved: Resolved, use: "start" | "discovery" = "start"): ConfigError[] {
  return settingNames.flatMap((name) => {
    if ((rowOf(name).later?.onlyFor ?? "start") !== use) return [];
    const error = rejectionOf(resolved, name);
    return error === undefined ? [] : [error];
  });
}

/** One warning for each setting that is accepted without effect. */
export function idleSettings({ settings, provenance }: Resolved): ConfigWarning[] {
  return settingNames.flatMap((name) => {
    const { idle } = rowOf(name);
    if (idle === undefined || !idle.asks(settings[name])) return [];
    const { flag, given, source } = provenance[name];
    const fields = { setting: flag, given, from: describeSource(source) };
    return [{ message: `a setting has no effect here: ${idle.consequence}`, fields }];
  });
}

function rejectionOf(resolved: Resolved, name: SettingName): ConfigError | undefined {
  const { later } = rowOf(name);
  if (later === undefined || !later.refuses(resolved.settings[name])) return undefined;
  const { source, flag, given } = resolved.provenance[name];
  return new ConfigError({
    setting: flag,
    given,
    source,
    reason: `--${flag}: ${later.feature} is not supported yet`,
    allowed: later.accepted,
    exitCode: 1,
  });
}

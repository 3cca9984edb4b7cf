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
    if ((rowOf(name).unsupported?.onlyFor ?? "start") !== use) return [];
    const error = findUnsupportedError(resolved, name);
    return error === undefined ? [] : [error];
  });
}

/** One warning for each setting that is accepted without effect. */
export function noEffectWarnings({ settings, provenance }: Resolved): ConfigWarning[] {
  return settingNames.flatMap((name) => {
    const { noEffect } = rowOf(name);
    if (noEffect === undefined || !noEffect.isRequested(settings[name])) return [];
    const { flag, given, source } = provenance[name];
    const fields = { setting: flag, given, from: describeSource(source) };
    return [{ message: `a setting has no effect here: ${noEffect.consequence}`, fields }];
  });
}

function findUnsupportedError(resolved: Resolved, name: SettingName): ConfigError | undefined {
  const { unsupported: restriction } = rowOf(name);
  if (restriction === undefined || !restriction.rejects(resolved.settings[name])) return undefined;
  const { source, flag, given } = resolved.provenance[name];
  return new ConfigError({
    setting: flag,
    given,
    source,
    reason: `--${flag}: ${restriction.feature} is not supported yet`,
    allowed: restriction.accepted,
    exitCode: 1,
  });
}

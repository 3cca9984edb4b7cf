import type { LogFields } from "../base/index.ts";
import type { Resolved } from "./rules/rule.ts";
import type { Provenance } from "./settings.ts";
import { redactValue } from "./settings.ts";
import { describeSource } from "./source.ts";
import { findRow, type SettingName, settingNames } from "./table/settings-table.ts";

/** Message of the log line at the start that lists all settings. */
export const effectiveSettingsMessage = "effective settings";

/**
 * Returns the fields of the "effective settings" log line. `given` has the effective value and the source of each
 * setting that was given, and `default` has the effective values of all others.
 */
export function effectiveSettingsFields(resolved: Resolved): LogFields {
  const given: Record<string, LogFields> = {};
  const byDefault: Record<string, string> = {};
  for (const name of settingNames) {
    const { source } = resolved.provenance[name];
    const value = effectiveText(resolved, name);
    if (source.kind === "default") byDefault[findRow(name).flag] = value;
    else given[findRow(name).flag] = { value, from: describeSource(source) };
  }
  return { given, default: byDefault };
}

function effectiveText({ settings, provenance }: Resolved, name: SettingName): string {
  if (name === "autoCompactionRetention") return provenance[name].given;
  return redactValue(name, findRow(name).kind.format(settings[name]));
}

/**
 * The environment variables that determined a setting. Like etcd, the member logs a line for each, which tools look
 * for.
 */
export function usedVariables(provenance: Provenance): { name: string; value: string }[] {
  return settingNames.flatMap((setting) => {
    const { source, given } = provenance[setting];
    return source.kind === "environment" ? [{ name: source.variable, value: given }] : [];
  });
}

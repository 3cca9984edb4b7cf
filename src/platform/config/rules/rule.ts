import { ConfigError } from "../config-error.ts";
import { findLeftoverSyntax } from "../leftovers.ts";
import type { Provenance, Settings } from "../settings.ts";
import { findRow, type SettingName } from "../table/settings-table.ts";

/** What a rule checks: effective settings and their sources. */
export interface Resolved {
  readonly settings: Settings;
  readonly provenance: Provenance;
}

/**
 * A rule about several settings, or about one value that its kind cannot check. Returns one error for each violation.
 */
export type Rule = (resolved: Resolved) => ConfigError[];

export function isSet(resolved: Resolved, name: SettingName): boolean {
  return resolved.provenance[name].source.kind !== "default";
}

interface Violation {
  readonly reason: string;
  readonly allowed?: string;
}

/**
 * Creates the error for a violated rule. It names the first of `names` that was given explicitly, because that is more
 * likely than a default to be what the operator has to change.
 */
export function ruleViolation(
  resolved: Resolved,
  names: readonly [SettingName, ...SettingName[]],
  { reason, allowed }: Violation,
): ConfigError {
  const name = names.find((candidate) => isSet(resolved, candidate)) ?? names[0];
  const { source, flag, given } = resolved.provenance[name];
  return new ConfigError({
    setting: flag,
    given,
    source,
    reason,
    allowed: allowed ?? findRow(name).kind.allowed,
    exitCode: 1,
    hint: leftoverAmong(resolved, names),
  });
}

/** Looks for leftover syntax in all settings of a rule, because the cause may not be the one that the error names. */
function leftoverAmong({ provenance }: Resolved, names: readonly SettingName[]): string | undefined {
  for (const name of names) {
    const hint = findLeftoverSyntax(provenance[name].given);
    if (hint !== undefined) return `in --${provenance[name].flag} ${hint}`;
  }
  return undefined;
}

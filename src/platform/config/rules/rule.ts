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
 * The error of a rule. It names the first of its settings that was given, as a default is not what the operator has to
 * change.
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

/** The odd value may belong to another setting than the one that is named. */
function leftoverAmong({ provenance }: Resolved, names: readonly SettingName[]): string | undefined {
  for (const name of names) {
    const hint = findLeftoverSyntax(provenance[name].given);
    if (hint !== undefined) return `in --${provenance[name].flag} ${hint}`;
  }
  return undefined;
}

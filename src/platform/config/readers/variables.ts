// ETCD_* variables, from the process environment or from a file of such lines.
import { findMeant } from "../ignored-restrictions.ts";
import { nearestName } from "../nearest-name.ts";
import type { Source } from "../source.ts";
import { toVariableName } from "../table/setting.ts";
import { ignoredFlags, settingByVariable } from "../table/settings-table.ts";
import type { ConfigWarning, GivenValue, ParsedSource } from "./parsed-source.ts";

export interface Variable {
  readonly name: string;
  readonly value: string;
  readonly source: Source;
}

/**
 * Variables that upstream etcd reads elsewhere, and names of flags that cannot be set by variables; neither is an
 * error.
 */
const withoutEffect: ReadonlySet<string> = new Set([
  "ETCD_UNSUPPORTED_ARCH",
  "ETCD_VERSION",
  ...ignoredFlags.map(toVariableName),
]);

/** Prefix of the variables of the backup service, which reads the same files. */
const backupPrefix = "ETCD_BACKUP_";

/** As in upstream etcd, an empty value is treated as unset, and an unknown name only causes a warning. */
export function readVariables(variables: Iterable<Variable>): ParsedSource {
  const givens: GivenValue[] = [];
  const warnings: ConfigWarning[] = [];
  for (const { name, value, source } of variables) {
    if (!name.startsWith("ETCD_") || name.startsWith(backupPrefix) || value === "") continue;
    const named = settingByVariable.get(name);
    if (named !== undefined) {
      givens.push({ setting: named.name, flag: named.flag, text: value, source });
    } else if (withoutEffect.has(name)) {
      const fields = { "environment-variable": name };
      warnings.push({ message: "ignored an environment variable without effect", fields });
    } else {
      const nearest = nearestName(name, settingByVariable.keys());
      const fields = { "environment-variable": name, nearest };
      warnings.push({ message: "unrecognized environment variable", fields, ...findMeant([{ name, value, source }]) });
    }
  }
  return { givens, warnings };
}

/** The process environment, sorted by name so that warnings have a fixed order. */
export function readEnvironment(env: Readonly<Record<string, string | undefined>>): ParsedSource {
  const variables = Object.keys(env)
    .sort()
    .map((name): Variable => ({ name, value: env[name] ?? "", source: { kind: "environment", variable: name } }));
  return readVariables(variables);
}

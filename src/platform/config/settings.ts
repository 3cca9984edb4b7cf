import { redactCredentials } from "../base/index.ts";
import type { Source } from "./source.ts";
import { findRow, type SettingName, type SettingValues } from "./table/settings-table.ts";
import type { AutoCompactionRetention } from "./values/auto-compaction.ts";

/**
 * Every setting with its effective value: the given one or the default, with everything that follows from other
 * settings. A zero that means another number is replaced by it; "no limit" is Number.MAX_SAFE_INTEGER.
 */
export interface Settings extends Omit<SettingValues, "autoCompactionRetention"> {
  readonly autoCompactionRetention: AutoCompactionRetention;
}

/** The source of an effective setting. */
export interface Origin {
  readonly source: Source;
  /** The name used: the flag of the setting or an alias, without dashes. */
  readonly flag: string;
  /** The text that was given, or else the default from the table. A secret is masked. */
  readonly given: string;
}

export type Provenance = Readonly<Record<SettingName, Origin>>;

/** Masks the secrets in a setting's value, so that it can appear in logs and messages. */
export function redactValue(name: SettingName, text: string): string {
  return findRow(name).secret === true && text !== "" ? "***" : redactCredentials(text);
}

// Converts errors and warnings about the settings to findings.
import type { Finding } from "../../platform/base/index.ts";
import { type ConfigError, type ConfigWarning, describeSource } from "../../platform/config/index.ts";
import { finding } from "./catalog.ts";

/** For scripts, a finding about one setting repeats the facts of its text in separate fields. */
interface SettingFinding extends Finding {
  /** The flag without dashes. */
  readonly setting?: string;
  readonly value?: string;
  readonly from?: string;
  readonly allowed?: string;
}

export function errorToFinding(error: ConfigError): SettingFinding {
  const { setting, given, source, reason, allowed, hint } = error;
  const from = describeSource(source);
  const about = setting.startsWith("-") ? setting : `--${setting}`;
  const fields = { setting, value: given, from, allowed };
  return { ...finding("setting-invalid", about, { ...fields, reason, hint: hint ?? null }), ...fields };
}

export function warningToFinding({ message, fields }: ConfigWarning): Finding {
  const entries = Object.entries(fields).flatMap(([key, value]) => (value === undefined ? [] : [[key, String(value)]]));
  return finding("setting-warning", "settings", { message, fields: Object.fromEntries(entries) });
}

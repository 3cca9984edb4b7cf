// Mistakes in the settings themselves, as findings. Pure.
import type { Finding, LogValue } from "../../platform/base/index.ts";
import { type ConfigError, type ConfigWarning, describeSource } from "../../platform/config/index.ts";

/** For scripts, a finding about one setting repeats the facts of its text in separate fields. */
interface SettingFinding extends Finding {
  /** The flag without dashes. */
  readonly setting?: string;
  readonly value?: string;
  readonly from?: string;
  readonly allowed?: string;
}

export function findingOfMistake(mistake: ConfigError): SettingFinding {
  const { setting, given, source, reason, allowed, hint } = mistake;
  const from = describeSource(source);
  return {
    severity: "problem",
    about: setting.startsWith("-") ? setting : `--${setting}`,
    text: `${reason}: value ${JSON.stringify(given)} from ${from}`,
    remedy: hint === undefined ? `allowed: ${allowed}` : `allowed: ${allowed}; ${hint}`,
    setting,
    value: given,
    from,
    allowed,
  };
}

export function findingOfWarning({ message, fields }: ConfigWarning): SettingFinding {
  const facts = Object.entries(fields).filter(([, value]) => value !== undefined);
  const shown = facts.map(([key, value]) => `${key} ${textOf(value)}`).join(", ");
  return {
    severity: "warning",
    about: "settings",
    text: shown === "" ? message : `${message}: ${shown}`,
    remedy: "remove settings that have no effect; etcd --help has the names and values",
  };
}

function textOf(value: LogValue): string {
  return typeof value === "string" ? value : String(value);
}

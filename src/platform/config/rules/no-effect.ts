import type { ConfigWarning } from "../readers/parsed-source.ts";
import { describeSource } from "../source.ts";
import { findRow, settingNames } from "../table/settings-table.ts";
import type { Resolved } from "./rule.ts";

/** One warning for each setting that is accepted without effect. */
export function noEffectWarnings({ settings, provenance }: Resolved): ConfigWarning[] {
  return settingNames.flatMap((name) => {
    const { noEffect } = findRow(name);
    if (noEffect === undefined || !noEffect.isRequested(settings[name])) return [];
    const { flag, given, source } = provenance[name];
    const fields = { setting: flag, given, from: describeSource(source) };
    return [{ message: `a setting has no effect here: ${noEffect.consequence}`, fields }];
  });
}

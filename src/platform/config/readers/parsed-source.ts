import type { LogFields } from "../../base/index.ts";
import type { Source } from "../source.ts";
import type { SettingName } from "../table/settings-table.ts";

/** One setting from one source, not yet parsed. */
export interface GivenValue {
  readonly setting: SettingName;
  /** The name that was used: the flag of the setting or one of its aliases. */
  readonly flag: string;
  readonly text: string;
  readonly source: Source;
}

/** Something that the operator should know but that does not abort startup. It is logged once there is a log. */
export interface ConfigWarning {
  readonly message: string;
  readonly fields: LogFields;
  /** The restrictions of access that the ignored text was meant to set. See ignored-restrictions.ts. */
  readonly meant?: readonly GivenValue[];
}

/** The settings of one source, in its own order: if one is given twice, the later value wins. */
export interface ParsedSource {
  readonly givens: readonly GivenValue[];
  readonly warnings: readonly ConfigWarning[];
}

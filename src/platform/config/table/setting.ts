import type { Feature } from "../values/feature-gates.ts";
import type { Kind } from "../values/kind.ts";

/** The titles of the groups of settings, in the order in which the help and the docs list them. */
export const groups = {
  general: "General",
  member: "Member",
  clustering: "Clustering",
  discovery: "Discovery",
  client: "Requests and connections",
  compaction: "Compaction and history",
  security: "Security",
  auth: "Auth",
  logging: "Logging",
  monitoring: "Monitoring and profiling",
  tracing: "Tracing",
  corruption: "Corruption checks",
  proxy: "Proxy",
  unsafe: "Unsafe",
} as const;
export type Group = keyof typeof groups;

/** An older or newer name of the same setting. */
interface Alias {
  readonly flag: string;
  /** The dotted path of the key in a YAML file. The default is the flag's name. */
  readonly yaml?: string;
}

/** A setting for tuning, or for an extra feature, that this version lacks: it is accepted with a warning. */
interface NoEffect<T> {
  /** What is missing, as a whole sentence without its full stop. */
  readonly consequence: string;
  /** The part of the setting that is concerned, if not all of it. */
  readonly part?: string;
  isRequested(value: T): boolean;
}

/** One row of the table of settings, the source of flags, variables, file keys, help, docs and types. */
export interface Setting<T> {
  readonly flag: string;
  readonly kind: Kind<T>;
  /** The default as a user would write it. `kind` parses it like any given value. */
  readonly default: string;
  readonly group: Group;
  /** The roles on which it has an effect. A reverse proxy warns about settings for members. */
  readonly usedBy: "members" | "proxies" | "all";
  /** One or two sentences without a full stop at the end; other settings are named without dashes. */
  readonly help: string;
  /** The dotted path of the key in a YAML file, or null if a file cannot set it. The default is the flag's name. */
  readonly yaml?: string | null;
  /** False if a variable of this name has no effect. */
  readonly environment?: false;
  readonly aliases?: readonly Alias[];
  /** The effective value when zero is given. */
  readonly zeroMeans?: string;
  /** An empty value means the default. */
  readonly emptyIsDefault?: true;
  /** The feature gate of etcd 3.6 that sets the same thing through the setting feature-gates. */
  readonly feature?: Feature;
  /** If set, the value is masked in all log lines and messages. */
  readonly secret?: true;
  readonly noEffect?: NoEffect<T>;
}

/** Infers `T` of a row from its kind. */
export function setting<T>(row: Setting<T>): Setting<T> {
  return row;
}

/** Accepts every value, with a warning that all but the default have no effect. */
export function noEffectSetting<T>(row: Setting<T>, consequence: string): Setting<T> {
  const defaultText = row.kind.format(row.kind.parse(row.default));
  return { ...row, noEffect: { consequence, isRequested: (value) => row.kind.format(value) !== defaultText } };
}

/** ETCD_ and the flag's name in capitals, with underscores for dashes. */
export function toVariableName(flag: string): string {
  return `ETCD_${flag.toUpperCase().replaceAll("-", "_").replaceAll(".", "_")}`;
}

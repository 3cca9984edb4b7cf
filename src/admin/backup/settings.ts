import { isAbsolute } from "node:path";
import { badArguments, type CliInvocation, type Flag } from "../../platform/cli/index.ts";
import type { Retention } from "./backup-directory.ts";
import type { CopySettings } from "./copies.ts";

/** The directory of etcd-backup.service. */
export const backupDirectoryDefault = "/var/lib/etcd-backup/default";

/** Each can also be set by a variable: `--keep-for` by ETCD_BACKUP_KEEP_FOR. */
export const backupFlags: readonly Flag[] = [
  {
    name: "directory",
    kind: "string",
    initial: backupDirectoryDefault,
    help: "directory for backups; besides them it needs room for two copies of the store",
  },
  { name: "keep", kind: "uint", initial: "14", help: "number of backups to keep; 0 for no limit" },
  { name: "keep-for", kind: "duration", help: "age at which backups are removed, such as 720h; 0s for no limit" },
  {
    name: "keep-at-least",
    kind: "uint",
    initial: "3",
    help: "number of newest backups to keep regardless of their age",
  },
  {
    name: "metrics-file",
    kind: "string",
    help: "file with the result for node_exporter's textfile collector; its name must end in .prom",
  },
  {
    name: "continuous",
    kind: "string",
    initial: "no",
    help: "yes: etcd-backup-changes.service records all changes between the backups, for a restore to any revision or second",
    choices: ["yes", "no"],
  },
  {
    name: "copy-to",
    kind: "string",
    help: "where each backup is copied to: https://HOST/BUCKET/PREFIX by S3, or the path of a command",
  },
  {
    name: "copy-credentials",
    kind: "string",
    help: "file with aws_access_key_id and aws_secret_access_key for the bucket; without it, the systemd credential backup-copy",
  },
  { name: "copy-region", kind: "string", initial: "us-east-1", help: "region of the bucket" },
  {
    name: "copy-style",
    kind: "string",
    initial: "path",
    help: "how the bucket is addressed: path, as in https://HOST/BUCKET, or virtual-host, as in https://BUCKET.HOST",
    choices: ["path", "virtual-host"],
  },
  { name: "copy-cacert", kind: "string", help: "authority of the bucket's server, if it is not a public one" },
];

/** Selects the mode of the process. Not a setting. */
export const followFlag: Flag = {
  name: "follow",
  kind: "bool",
  help: "keep running and record all changes after the newest backup, as etcd-backup-changes.service does",
};

const backupVariablePrefix = "ETCD_BACKUP_";

export function backupVariable(flagName: string): string {
  return backupVariablePrefix + flagName.toUpperCase().replaceAll("-", "_");
}

export interface BackupSettings {
  readonly directory: string;
  readonly retention: Retention;
  /** Undefined: no metrics. */
  readonly metricsFile: string | undefined;
  /** Whether changes between the backups are recorded. */
  readonly isContinuous: boolean;
  /** Undefined: no copies elsewhere. */
  readonly copies: CopySettings | undefined;
}

/**
 * Reads flags, then variables. A misspelt variable or a bad value ends the program: with the default instead, it might
 * remove backups that were meant to be kept.
 * @throws {CliError}
 */
export function readSettings({ flags, io: { env } }: CliInvocation): BackupSettings {
  const variables = new Map(backupFlags.map(({ name }) => [backupVariable(name), name]));
  for (const [variable, text = ""] of Object.entries(env)) {
    if (!variable.startsWith(backupVariablePrefix)) continue;
    const name = variables.get(variable);
    if (name === undefined) {
      const known = [...variables.keys()].join(", ");
      throw badArguments(`${variable} is no setting of a backup: known are ${known}`);
    }
    if (text === "" || flags.isGiven(name)) continue;
    try {
      flags.set(name, text);
    } catch (error) {
      throw badArguments(`${variable}: ${(error as Error).message}`, { cause: error });
    }
  }
  const metricsFile = flags.text("metrics-file");
  if (metricsFile !== "" && !metricsFile.endsWith(".prom")) {
    throw badArguments(`--metrics-file must end in .prom: current value is ${metricsFile}`);
  }
  return {
    directory: absolute(flags.text("directory")),
    retention: {
      countMax: flags.number("keep"),
      ageMsMax: atLeast(0, "keep-for", flags.durationMs("keep-for")),
      countMin: atLeast(1, "keep-at-least", flags.number("keep-at-least")),
    },
    metricsFile: metricsFile === "" ? undefined : metricsFile,
    isContinuous: yesOrNo("continuous", flags.text("continuous")),
    copies: copySettings((name) => flags.text(name)),
  };
}

/** @param settingOf the value of a flag, or of its variable @throws {CliError} */
export function copySettings(settingOf: (flag: string) => string): CopySettings | undefined {
  const to = settingOf("copy-to");
  if (to === "") return undefined;
  const style = settingOf("copy-style");
  if (style !== "path" && style !== "virtual-host") {
    throw badArguments(`--copy-style must be path or virtual-host: ${JSON.stringify(style)}`);
  }
  const isBucket = /^https?:\/\/[^/?#]+\/[^/?#]+[^?#]*$/.test(to) && URL.canParse(to);
  if (!isBucket && !isAbsolute(to)) {
    throw badArguments(
      `--copy-to must be https://HOST/BUCKET/PREFIX or the path of a command from the root: ${JSON.stringify(to)}`,
    );
  }
  return {
    to,
    region: settingOf("copy-region"),
    isVirtualHost: style === "virtual-host",
    caFile: settingOf("copy-cacert"),
    credentialsFile: settingOf("copy-credentials"),
  };
}

function absolute(path: string): string {
  if (isAbsolute(path)) return path;
  throw badArguments(`--directory must be a path from the root: current value is "${path}"`);
}

function yesOrNo(name: string, value: string): boolean {
  if (value === "yes" || value === "no") return value === "yes";
  throw badArguments(`--${name} must be yes or no: current value is ${JSON.stringify(value)}`);
}

function atLeast(min: number, name: string, value: number): number {
  if (value >= min) return value;
  throw badArguments(`--${name} must be at least ${min}: current value is ${value}`);
}

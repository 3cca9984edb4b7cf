import { isAbsolute, join } from "node:path";
import { invalidArgument } from "../error.ts";
import type { CopySettings } from "./copies.ts";
import type { Retention } from "./retention.ts";

/** The directory of etcd-backup.service. */
export const backupDirectoryDefault = "/var/lib/etcd-backup/default";

/** Defaults of the `copy-*` settings that have one. */
export const copyDefaults = { "copy-region": "us-east-1", "copy-style": "path" } as const;

export type Environment = Readonly<Record<string, string | undefined>>;

export const backupVariablePrefix = "ETCD_BACKUP_";

export function backupVariable(flagName: string): string {
  return backupVariablePrefix + flagName.toUpperCase().replaceAll("-", "_");
}

/** The settings that all members share, and that a rebuild gets from the bucket. */
export const savedSettings = ["keep", "keep-for", "keep-at-least", "continuous", "encrypt-to"];

export interface BackupSettings {
  readonly directory: string;
  readonly retention: Retention;
  /** If this is undefined, no metrics are written. */
  readonly metricsFile: string | undefined;
  /** Whether changes between the backups are recorded. */
  readonly isContinuous: boolean;
  /** If this is undefined, backups are not copied to remote storage. */
  readonly copies: CopySettings | undefined;
}

/**
 * @param settingOf - returns the value of a setting, by the name of its flag
 * @param env - provides `CREDENTIALS_DIRECTORY` and `AWS_PROFILE`
 * @returns undefined if no copies are configured
 * @throws {AdminError}
 */
export function parseCopySettings(settingOf: (name: string) => string, env: Environment): CopySettings | undefined {
  const to = settingOf("copy-to");
  if (to === "") return undefined;
  const style = settingOf("copy-style");
  if (style !== "path" && style !== "virtual-host") {
    throw invalidArgument(`--copy-style must be path or virtual-host: ${JSON.stringify(style)}`);
  }
  const isBucket = /^https?:\/\/[^/?#]+\/[^/?#]+[^?#]*$/.test(to) && URL.canParse(to);
  if (!isBucket && !isAbsolute(to)) {
    throw invalidArgument(
      `--copy-to must be https://HOST/BUCKET/PREFIX or the absolute path of a command: ${JSON.stringify(to)}`,
    );
  }
  const systemdCredential = env.CREDENTIALS_DIRECTORY ? join(env.CREDENTIALS_DIRECTORY, "backup-copy") : "";
  return {
    to,
    region: settingOf("copy-region"),
    isVirtualHost: style === "virtual-host",
    caFile: settingOf("copy-cacert"),
    env,
    recipients: parseRecipients(settingOf("encrypt-to")),
    credentialsFile: settingOf("copy-credentials") || systemdCredential,
    profile: env.AWS_PROFILE || undefined,
  };
}

/**
 * Checks only the format of the keys; their checksums are verified when they are used. The error does not quote the
 * value, which may be a private key given by mistake.
 */
function parseRecipients(text: string): string[] {
  const recipients = text.split(/[\s,]+/).filter((word) => word !== "");
  if (recipients.every((word) => /^age1[a-z0-9]+$/.test(word))) return recipients;
  throw invalidArgument("--encrypt-to must be public keys of age, as age1..., separated by commas");
}

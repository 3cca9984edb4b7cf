// The cluster that `etcdctl backup` connects to: that of this machine's member, unless endpoints are given.

import { readFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import type { BackupTarget } from "../../admin/backup/find-sources.ts";
import { backupVariable, savedSettings } from "../../admin/backup/settings.ts";
import { chooseLocalTls, type LocalTlsSettings } from "../../admin/certs/admin-access.ts";
import { caFileName } from "../../admin/certs/ca-file.ts";
import { MachineConfig } from "../../admin/settings/machine-config.ts";
import { formatGoDuration } from "../../platform/base/index.ts";
import type { CliInvocation, FlagValues } from "../../platform/cli/index.ts";
import { checkSettings } from "../../platform/config/index.ts";
import { pathExists } from "../../platform/host/index.ts";
import { type CommandConfig, loadCommandConfig } from "./connection.ts";
import { writeServiceLine } from "./log-line.ts";

/** Settings of this machine's member; empty if they are not set. */
interface OwnMember extends LocalTlsSettings {
  readonly clientUrls: readonly string[];
  readonly dataDir: string;
  readonly variables?: ReadonlyMap<string, string>;
  readonly portable?: BackupTarget["settings"];
}

interface LoadedTarget extends Pick<CommandConfig, "output"> {
  /** Reads the member's settings again. */
  findTarget(): Promise<BackupTarget>;
}

/** @throws {CliError} */
export async function loadTarget(invocation: CliInvocation): Promise<LoadedTarget> {
  const { flags, io } = invocation;
  const isGiven = (flag: string): boolean =>
    flags.isGiven(flag) || io.env[`ETCDCTL_${flag.toUpperCase().replace("-", "_")}`] !== undefined;
  const [hasEndpoints, hasTls] = [
    ["endpoints", "discovery-srv"].some(isGiven),
    ["cacert", "cert", "key"].some(isGiven),
  ];
  const warn = (line: string): void => writeServiceLine(io, "warn", `warning: ${line}`);
  const ownUrls = hasEndpoints ? [] : (await readOwnMember(invocation, warn)).clientUrls;
  if (ownUrls.length > 0) flags.set("endpoints", ownUrls.join());
  const { output, clientOptions, options } = await loadCommandConfig(invocation);
  const given = savedSettings.filter((name) => flags.isGiven(name));
  const backups = Object.fromEntries(given.map((name) => [backupVariable(name), formatFlag(flags, name)]));
  const findTarget = async (): Promise<BackupTarget> => {
    const member = await readOwnMember(invocation);
    const isOwnMember = !hasEndpoints && member.clientUrls.length > 0;
    const needsTls = isOwnMember && !hasTls && member.clientUrls.some((url) => url.startsWith("https://"));
    const tls = needsTls
      ? await chooseLocalTls(member, { identity: "backup", variables: member.variables })
      : undefined;
    const own = {
      ...(isOwnMember ? { endpoints: member.clientUrls } : {}),
      ...(tls === undefined ? {} : { tls: { ...clientOptions.tls, ...tls } }),
    };
    const { dataDir, trustedCaFile } = member;
    return {
      connect: { clientOptions: { ...clientOptions, ...own }, options },
      isOwnMember,
      memberName: member.clientUrls.length > 0 ? member.name : undefined,
      settings: member.portable,
      backups,
      dataDir: dataDir || undefined,
      sharedCaFile: trustedCaFile === "" ? undefined : join(dirname(trustedCaFile), caFileName),
    };
  };
  return { output, findTarget };
}

function formatFlag(flags: FlagValues, name: string): string {
  const { kind } = flags.find(name)!;
  if (kind === "duration") return formatGoDuration(flags.durationMs(name));
  return kind === "string" ? flags.text(name) : String(flags.number(name));
}

/** Reads the member's settings file. If that is missing, invalid or unreadable, it uses the ETCD_* variables. */
async function readOwnMember({ flags, io: { env } }: CliInvocation, warn?: (line: string) => void): Promise<OwnMember> {
  const file = flags.text("member-file");
  let dataDir = env.ETCD_DATA_DIR;
  if (file !== "" && (await pathExists(file).catch(() => true))) {
    const { listPortableSettings } = await import("../../admin/init/operator-settings.ts");
    const config = await MachineConfig.read(file);
    // systemd passes the variables of the usual files, even if only root can read them.
    const isPassed = config.unreadable.length > 0 && Boolean(env.ETCD_ADVERTISE_CLIENT_URLS);
    const { resolution } = await (isPassed
      ? checkSettings({ argv: config.service.argv, env, readFile })
      : config.resolve());
    for (const { path, reason } of isPassed ? [] : config.unreadable) {
      const remedy =
        "run the backup as the member's account, or set ETCDCTL_ENDPOINTS and its TLS files in backup.conf";
      warn?.(`cannot read ${path}, so the endpoint may be wrong: ${reason}; ${remedy}`);
    }
    dataDir ||= resolution?.settings.dataDir;
    const clientUrls = resolution?.settings.advertiseClientUrls.map(({ href }) => href) ?? [];
    // The default URL suggests that the file is as installed, and that the server was configured in another way.
    if (resolution !== undefined && clientUrls.join() !== "http://localhost:2379") {
      return {
        ...resolution.settings,
        clientUrls,
        variables: config.service.variables,
        portable: listPortableSettings(resolution),
      };
    }
  }
  return {
    name: env.ETCD_NAME || "default",
    clientUrls: (env.ETCD_ADVERTISE_CLIENT_URLS ?? "").split(/[\s,]+/).filter((url) => url !== ""),
    dataDir: dataDir ?? "",
    trustedCaFile: env.ETCD_TRUSTED_CA_FILE ?? "",
    certFile: env.ETCD_CERT_FILE ?? "",
    keyFile: env.ETCD_KEY_FILE ?? "",
  };
}

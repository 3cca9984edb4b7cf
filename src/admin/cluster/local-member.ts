// The member of this machine while a cluster command sets it up: its settings, its data directory and its service.

import { resolve } from "node:path";
import { includesUrl, parseDialAddress } from "../../platform/address/index.ts";
import { pathExists } from "../../platform/host/index.ts";
import type { MemberLocation } from "../../store/datadir/layout/index.ts";
import { type HostSettings, readHostSettings, readMemberSettings } from "../certs/host-settings.ts";
import { DependentUnits } from "../dependent-units.ts";
import { recordChange } from "../durable-changes.ts";
import { AdminError } from "../error.ts";
import { type JoinPlan, joinSettings } from "../init/plan.ts";
import type { MemberReport } from "../observe/member-report.ts";
import type { Environment } from "../run-child.ts";
import { explainStart } from "../service.ts";
import type { ConfValues } from "../settings/edit-conf.ts";
import { MachineConfig } from "../settings/machine-config.ts";
import { system } from "../system.ts";
import { findUnitName } from "../unit-name.ts";
import type { LocalOptions, SetupOptions } from "./options.ts";

type Role = "member" | "proxy";

/** @throws {AdminError} if the settings are those of another member or role, and --force is not given */
export async function rejectOtherMember(
  { force, settingsFile: file }: SetupOptions,
  name: string,
  role: Role = "member",
): Promise<void> {
  const config = await MachineConfig.read(file);
  if (force || !config.isSetUp) return;
  const whose = await describeOtherOwner(config, { name, role });
  if (whose !== undefined) throw new AdminError(`${config.path} has ${whose}: --force replaces it and keeps a copy`);
}

/**
 * Describes whose settings the file holds, for an error message. Returns undefined if they are the settings of this
 * member or, when a proxy is being set up, of any proxy.
 */
export async function describeOtherOwner(
  config: MachineConfig,
  { name, role }: { readonly name: string; readonly role: Role },
): Promise<string | undefined> {
  const settings = await readMemberSettings(config).catch((error: Error) => error);
  if (settings instanceof Error) return `invalid settings (${settings.message})`;
  const found = settings.proxy === "off" ? "member" : "proxy";
  if (found === role && (settings.name === name || role === "proxy")) return undefined;
  return `the settings of ${found === role ? "another" : "a"} ${found}, ${settings.name}`;
}

/** Whether this machine has the settings and the data of the member at this peer URL, which has joined a cluster. */
export async function isSetUpAs(
  settingsFile: string,
  { name, peerUrl }: { readonly name: string; readonly peerUrl: string },
): Promise<boolean> {
  const settings = (await readHostSettings(settingsFile).catch(() => undefined))?.settings;
  if (settings?.name !== name || settings.initialClusterState !== "existing") return false;
  const advertised = settings.initialAdvertisePeerUrls.map(({ href }) => href);
  return includesUrl(advertised, peerUrl) && hasData(settings.dataDir, settingsFile);
}

export async function hasData(dataDir: string, settingsFile?: string): Promise<boolean> {
  const { hasMemberData } = await import("../../store/datadir/index.ts");
  return hasMemberData(await locateData(dataDir, settingsFile)).catch(() => true);
}

/** The IDs in the WAL of a running or stopped member, upstream's included. Undefined if they cannot be read. */
export async function readDataIds(
  dataDir: string,
  settingsFile: string,
): Promise<{ readonly clusterId: string; readonly memberId: string } | undefined> {
  const { readMemberIds } = await import("../../store/datadir/index.ts");
  const ids = await readMemberIds(await locateData(dataDir, settingsFile)).catch(() => undefined);
  return ids && { clusterId: ids.clusterId.toString(16), memberId: ids.nodeId.toString(16) };
}

async function locateData(dataDir: string, settingsFile: string | undefined): Promise<MemberLocation> {
  const settings =
    settingsFile === undefined ? undefined : await readMemberSettings(settingsFile).catch(() => undefined);
  const isSame = settings !== undefined && resolve(settings.dataDir) === resolve(dataDir);
  return { dataDir, walDir: isSame && (await pathExists(settings.walDir)) ? settings.walDir : "" };
}

/**
 * Stops the service, and moves the data of a former member aside. The new member's own data stays: it writes its WAL
 * before the cluster lists it as started.
 * @throws {AdminError} if another process uses the data
 */
export async function clearData(
  { env, now, settingsFile }: LocalOptions,
  dataDir: string,
  newId: bigint | undefined,
): Promise<string> {
  if (!(await hasData(dataDir, settingsFile))) return "";
  const ids = await readDataIds(dataDir, settingsFile);
  if (ids !== undefined && ids.memberId === newId?.toString(16)) return "";
  await stopLocalMember({ env, settingsFile });
  const { clearMember, DataInUseError } = await import("../../store/datadir/index.ts");
  const kept = await clearMember(await locateData(dataDir, settingsFile), now()).catch((error: Error) => {
    const isInUse = error instanceof DataInUseError;
    throw new AdminError(isInUse ? `a running member uses ${dataDir}: stop it first` : error.message);
  });
  recordChange(`${dataDir} is moved aside`);
  return kept.length === 0 ? "" : `; the old data is kept in ${kept.join(" and ")}`;
}

/** The settings that depend on member addresses. */
export function addressSettings(plan: JoinPlan, initialCluster: string): ConfValues {
  const isAddress = /_URLS$|^ETCD_INITIAL_CLUSTER(_STATE)?$/;
  return new Map([...joinSettings(plan, initialCluster)].filter(([name]) => isAddress.test(name)));
}

/** Stops any service. `startLocalMember` also starts the units that stop with it. @throws {AdminError} */
export async function stopLocalMember({
  env,
  settingsFile,
}: Pick<LocalOptions, "env" | "settingsFile">): Promise<void> {
  const unit = findUnitName(settingsFile);
  if (unit === undefined) return;
  await new DependentUnits(unit).note();
  await systemctl({ env }, "stop", unit);
}

/**
 * Enables and restarts the service. If no unit reads the settings file, it only returns the command to start etcd.
 * @param how - "without waiting" returns before the member is ready, which may require other members to start
 * @throws {AdminError}
 */
export async function startLocalMember(
  { env, settingsFile: file, waitMs }: LocalOptions,
  how?: "without waiting",
): Promise<string> {
  const unit = findUnitName(file);
  if (unit === undefined) return `start it: etcd --config-file ${file}`;
  await systemctl({ env }, "enable", unit);
  await explainStart(unit, systemctl({ env, waitMs }, "restart", ...(how === undefined ? [] : ["--no-block"]), unit));
  await new DependentUnits(unit).start();
  return how === undefined ? `${unit} is running` : `${unit} is starting`;
}

export async function enableUnit({ env }: LocalOptions, unit: string): Promise<undefined> {
  await systemctl({ env }, "enable", unit);
}

async function systemctl(
  { env, waitMs }: { readonly env: Environment; readonly waitMs?: number },
  ...args: string[]
): Promise<void> {
  const end = await system().runChild(["systemctl", ...args], env, { isDiagnostic: true, timeoutMs: waitMs });
  if (end.kind === "succeeded") return recordChange(`systemctl ${args.join(" ")}`);
  throw new AdminError(`systemctl ${args.join(" ")}: ${end.text}`);
}

// Which member the settings of this machine belong to.

export interface LocalMember {
  readonly member: MemberReport;
  readonly settings: HostSettings;
}

/** The member that the settings of this machine belong to. Another cluster may have a member with the same name. */
export async function findLocalMember(
  settingsFile: string,
  members: readonly MemberReport[],
): Promise<LocalMember | undefined> {
  // A user who cannot read the settings may still manage the cluster, as from any other machine.
  const settings = await readHostSettings(settingsFile).catch((error: AdminError) => {
    if (error.kind !== "io") throw error;
  });
  const member = members.find(({ name }) => name === settings?.name);
  if (settings === undefined || member === undefined) return undefined;
  const isListed = member.clientUrls.some((one) => includesUrl(settings.clientUrls, one));
  // After an interrupted move, the settings have URLs that the cluster does not list yet. The cluster is then
  // recognized by another member that the settings name.
  const knowsOthers = members.some(
    ({ host, name }) =>
      name !== member.name && settings.members.some((other) => other.name === name && other.hosts.includes(host)),
  );
  if (isListed || knowsOthers) return { member, settings };
  // A single member has no others.
  const ids = await readDataIds(settings.settings.dataDir, settingsFile);
  return ids?.memberId === member.id.toString(16) ? { member, settings } : undefined;
}

export function parsePort(address: string): number {
  return parseDialAddress(address)?.port ?? 0;
}

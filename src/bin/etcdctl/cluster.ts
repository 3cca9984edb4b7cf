// The subcommands of `etcdctl cluster` that make changes. Each plans a task, and runs it after confirmation.

import { readMemberSettings } from "../../admin/certs/host-settings.ts";
import { planAddProxies } from "../../admin/cluster/add-proxy.ts";
import { ClusterAccess } from "../../admin/cluster/cluster-access.ts";
import {
  type FullGrowOptions,
  prepareGrow,
  prepareMove,
  prepareRecovery,
  prepareRemoval,
  prepareRestart,
  prepareTlsMove,
} from "../../admin/cluster/commands.ts";
import { planOfflineMove } from "../../admin/cluster/move-offline.ts";
import type { JoinFileOptions } from "../../admin/cluster/options.ts";
import { prepareRecoveryWithGrowth, prepareReplace } from "../../admin/cluster/refill.ts";
import { planRestartIfChanged } from "../../admin/cluster/restart-if-changed.ts";
import type { RestarterOptions } from "../../admin/cluster/restarter.ts";
import { prepareSet } from "../../admin/cluster/set.ts";
import { parseSettingOperands } from "../../admin/init/operator-settings.ts";
import type { Host } from "../../admin/init/plan.ts";
import { parseAddresses, parseHosts } from "../../admin/init/validate.ts";
import { badArguments, type CliInvocation } from "../../platform/cli/index.ts";
import { readCertPaths } from "./cert-paths.ts";
import { loadCommandConfig, prepare } from "./connection.ts";
import { readPorts } from "./init/plan-flags.ts";
import { confirmAndRun, readTaskOptions } from "./run-task.ts";

export async function restart(invocation: CliInvocation): Promise<void> {
  const { args, flags } = invocation;
  if (args.length > 0) throw badArguments("cluster restart command accepts no arguments");
  const access = await openAccess(invocation);
  if (flags.bool("if-changed")) {
    const other = ["ssh-command", "restart-command", "target-version"].find((flag) => flags.isGiven(flag));
    if (other !== undefined) throw badArguments(`--if-changed restarts only this machine, and accepts no --${other}`);
    const options = { ...readTaskOptions(invocation), ...readCertPaths(flags) };
    return confirmAndRun(invocation, () => planRestartIfChanged(access, options));
  }
  const options = {
    ...readTaskOptions(invocation),
    ...readCertPaths(flags),
    restartCommand: flags.text("restart-command"),
    sshCommand: flags.text("ssh-command"),
    targetVersion: flags.text("target-version"),
  };
  await confirmAndRun(invocation, () => prepareRestart(access, options));
}

export async function grow(invocation: CliInvocation): Promise<void> {
  const { args, flags } = invocation;
  if (args.length !== 1) throw badArguments("cluster grow command needs the machines: m2=10.0.0.2,m3=10.0.0.3");
  const hosts = parseHosts(args[0]!, "the list of machines");
  const access = await openAccess(invocation);
  const options = { ...readGrowOptions(invocation, hosts), waits: !flags.bool("no-wait") };
  await confirmAndRun(invocation, () => prepareGrow(access, options));
}

export async function replace(invocation: CliInvocation): Promise<void> {
  const { args } = invocation;
  if (args.length !== 1) throw badArguments("cluster replace command needs the new machines: m3=10.0.0.3");
  const hosts = parseHosts(args[0]!, "the list of machines");
  const access = await openAccess(invocation);
  await confirmAndRun(invocation, () => prepareReplace(access, readGrowOptions(invocation, hosts)));
}

export async function set(invocation: CliInvocation): Promise<void> {
  const { args: operands } = invocation;
  if (operands.length === 0) throw badArguments("cluster set command needs settings: ETCD_QUOTA_BACKEND_BYTES=4GiB");
  const access = await openAccess(invocation);
  await confirmAndRun(invocation, () => prepareSet(access, { ...readSharedOptions(invocation), operands }));
}

export async function addProxy(invocation: CliInvocation): Promise<void> {
  const { args, flags, io } = invocation;
  if (args.length === 0) throw badArguments("cluster add-proxy command needs the hosts: web1=10.0.1.1,web2=10.0.1.2");
  const hosts = parseAddresses(args[0]!, "the list of hosts");
  const access = await openAccess(invocation);
  const options = {
    ...readCertPaths(flags),
    now: () => io.date(),
    env: io.env,
    outDirectory: flags.text("out"),
    sshCommand: flags.text("ssh-command"),
    hosts,
    givenSettings: parseSettingOperands(args.slice(1)),
    port: flags.number("client-port"),
    dataDir: flags.text("data-dir"),
    isReadonly: flags.bool("readonly"),
    isRecommended: flags.bool("recommended"),
    isExposed: flags.bool("expose"),
    hostUser: flags.text("host-user") || undefined,
  };
  await confirmAndRun(invocation, () => planAddProxies(access, options));
}

export async function remove(invocation: CliInvocation): Promise<void> {
  const { args, flags, io } = invocation;
  const names = args.flatMap((operand) => operand.split(",")).map((name) => name.trim());
  if (names.length === 0 || names.includes("")) throw badArguments("cluster remove command needs names: m3,web1");
  const access = await openAccess(invocation);
  const options = {
    ...readCertPaths(flags),
    // The command has no --wait, as its steps have timeouts of their own.
    waitMs: 0,
    env: io.env,
    now: () => io.date(),
    names,
    isInverted: flags.bool("all-except"),
    isDeadOnly: flags.bool("dead-only"),
    keepsProxies: flags.bool("keep-proxies"),
  };
  await confirmAndRun(invocation, () => prepareRemoval(access, options));
}

export async function move(invocation: CliInvocation): Promise<void> {
  const { args, flags } = invocation;
  if (args.length !== 1) throw badArguments("cluster move command needs the new addresses: m1=10.1.0.1,m2=10.1.0.2");
  const hosts = parseHosts(args[0]!, "the list of addresses");
  // `prepare` and `openAccess` both apply the ETCDCTL_* variables, which must happen before other flags are read.
  const isOffline = flags.bool("offline");
  if (isOffline) prepare(invocation);
  const access = isOffline ? undefined : await openAccess(invocation);
  if (isOffline && flags.text("ssh-command") !== "") throw badArguments("--offline accepts no --ssh-command");
  const options = { ...readSharedOptions(invocation), hosts, allowsPlain: !flags.bool("tls") };
  await confirmAndRun(invocation, () =>
    access === undefined ? planOfflineMove(options) : prepareMove(access, options),
  );
}

export async function enableTls(invocation: CliInvocation): Promise<void> {
  const { args, flags } = invocation;
  if (args.length > 0) throw badArguments("cluster enable-tls command accepts no arguments");
  const config = await loadCommandConfig(invocation, { includesOthers: true });
  const options = {
    ...readSharedOptions(invocation),
    finishes: flags.bool("finish"),
    waits: !flags.bool("no-wait"),
  };
  await confirmAndRun(invocation, () => prepareTlsMove(config, options));
}

export async function recover(invocation: CliInvocation): Promise<void> {
  const { args, flags } = invocation;
  if (args.length > 1)
    throw badArguments("cluster recover command accepts one list of machines: m2=10.0.0.2,m3=10.0.0.3");
  const hosts = args.length === 0 ? [] : parseHosts(args[0]!, "the list of machines");
  const config = await loadCommandConfig(invocation);
  const settings = await readMemberSettings(flags.text("file"));
  const options = { ...readGrowOptions(invocation, hosts), settings, without: flags.list("without") };
  const plan = hosts.length === 0 ? prepareRecovery : prepareRecoveryWithGrowth;
  await confirmAndRun(invocation, () => plan(config, options));
}

function readGrowOptions(invocation: CliInvocation, hosts: readonly Host[]): FullGrowOptions {
  const { flags } = invocation;
  return {
    ...readSharedOptions(invocation),
    hosts,
    ports: readPorts(flags),
    dataDir: flags.text("data-dir"),
    address: flags.find("address") ? flags.text("address") : "",
    allowsPlain: flags.find("tls") !== undefined && !flags.bool("tls"),
    waits: true,
  };
}

async function openAccess(invocation: CliInvocation): Promise<ClusterAccess> {
  return new ClusterAccess(await loadCommandConfig(invocation, { includesOthers: true }));
}

/** The flags of the commands that write join files for members. */
function readSharedOptions(invocation: CliInvocation): JoinFileOptions & RestarterOptions {
  const { flags } = invocation;
  return {
    ...readTaskOptions(invocation),
    ...readCertPaths(flags),
    outDirectory: flags.text("out"),
    restartCommand: flags.find("restart-command") ? flags.text("restart-command") : "",
    sshCommand: flags.text("ssh-command"),
  };
}

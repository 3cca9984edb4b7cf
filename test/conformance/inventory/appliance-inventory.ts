// The appliance's inventory, from the tables that its programs run on.
import { etcdctl } from "../../../src/bin/etcdctl/commands.ts";
import { etcdutl } from "../../../src/bin/etcdutl/commands.ts";
import { type EtcdErrorKind, etcdError, etcdErrors, statusNames } from "../../../src/platform/base/index.ts";
import { type Command, commandPath, flagsOf } from "../../../src/platform/cli/command.ts";
import { formatDefault } from "../../../src/platform/cli/flag.ts";
import { listFeatures } from "../../../src/platform/config/index.ts";
import { findRow, ignoredFlags, settingByFlag } from "../../../src/platform/config/table/settings-table.ts";
import { runIn } from "../../../src/platform/config/testing/resolve-in-test.ts";
import { Metrics } from "../../../src/platform/host/index.ts";
import { grpcProxy } from "../../../src/proxy/grpc/index.ts";
import { gateway } from "../../../src/proxy/tcp/index.ts";
import { findErrorCode } from "../../../src/server/api/error-code.ts";
import { methods } from "../../../src/wire/protobuf/index.ts";
import { formatFlagLine, parseMetricLines } from "./lines.ts";

const subPrograms: Command = { name: "etcd", short: "", commands: [gateway, grpcProxy] };

function listCommands(path: readonly Command[]): string[] {
  const command = commandPath(path);
  const { own, inherited } = flagsOf(path);
  const flags = [...own, ...inherited].map((flag) =>
    formatFlagLine(command, { ...flag, isSwitch: flag.kind === "bool", initial: formatDefault(flag) }),
  );
  // Upstream has a subcommand for each choice of an operand.
  const { commands = [], choices = [], flags: ownFlags = [] } = path.at(-1)!;
  const below = [...commands, ...choices.map((name) => ({ name, short: "", flags: ownFlags }))];
  return [`command ${command}`, ...flags, ...below.flatMap((next) => listCommands([...path, next]))];
}

function listServerFlags(): string[] {
  return [
    ...[...settingByFlag].map(([name, setting]) => ({ name, isSwitch: findRow(setting.name).kind.isSwitch === true })),
    ...[...ignoredFlags].map((name) => ({ name, isSwitch: true })),
  ].map((flag) => formatFlagLine("etcd", flag));
}

async function listMetrics(): Promise<string[]> {
  const metrics = new Metrics({ extensive: true });
  for (const method of methods) metrics.grpc.method(method);
  for (const family of Object.values(metrics.etcd)) {
    if (!("labelNames" in family)) continue;
    (family.labels as (...values: string[]) => unknown).call(family, ...family.labelNames);
  }
  return parseMetricLines((await metrics.scrape()).text);
}

/** @param clusterVersion - the codes of some errors depend on it */
export async function listAppliance(clusterVersion: string): Promise<ReadonlySet<string>> {
  const { settings } = await runIn({ argv: [] });
  const errors = Object.keys(etcdErrors).map((kind) => etcdError(kind as EtcdErrorKind));
  return new Set([
    ...[subPrograms, etcdctl, etcdutl].flatMap((program) => listCommands([program])),
    ...listServerFlags(),
    ...listFeatures(settings).map(({ name, stage, isEnabled }) => `gate ${name} ${stage} ${isEnabled}`),
    ...(await listMetrics()),
    ...errors.map((error) => `error ${statusNames[findErrorCode(error, clusterVersion)]} ${error.message}`),
  ]);
}

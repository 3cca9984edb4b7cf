import { ClusterAccess } from "../../admin/cluster/cluster-access.ts";
import { planConversion } from "../../admin/convert/convert.ts";
import { chooseUnit, listEtcdUnits, toSettingsFile } from "../../admin/convert/etcd-units.ts";
import { importIfStopped } from "../../admin/convert/import-data.ts";
import { finishInstallation } from "../../admin/convert/installation.ts";
import { escapeControls } from "../../platform/base/index.ts";
import { badArguments, type CliInvocation } from "../../platform/cli/index.ts";
import { createStoreLog } from "./admin-adapter.ts";
import { loadCommandConfig, prepare } from "./connection.ts";
import { confirmAndRun, readTaskOptions } from "./run-task.ts";

export async function convert(invocation: CliInvocation): Promise<void> {
  const { args, flags, io } = invocation;
  if (args.length > 0) throw badArguments("cluster convert command accepts no arguments");
  if (!flags.isGiven("file")) flags.set("file", toSettingsFile(chooseUnit(await listEtcdUnits())));
  const access = new ClusterAccess(await loadCommandConfig(invocation));
  const options = {
    ...readTaskOptions(invocation),
    settingsFile: flags.text("file"),
    storeLog: createStoreLog(io),
    mayLoosen: flags.bool("loosen-sandbox") || !flags.bool("yes") || flags.bool("dry-run"),
  };
  await confirmAndRun(invocation, () => planConversion(access, options));
}

export async function importData(invocation: CliInvocation): Promise<void> {
  const { args, flags, io } = invocation;
  prepare(invocation);
  if (args.length > 0 || flags.bool("dry-run")) throw badArguments("this command accepts no arguments or --dry-run");
  const options = { env: io.env, storeLog: createStoreLog(io) };
  if (!flags.bool("installing")) return void io.stdout.write(`${await importIfStopped(options)}\n`);
  for (const text of await finishInstallation(options)) {
    for (const line of text.split("\n")) io.stdout.write(`etcd: ${escapeControls(line)}\n`);
  }
}

import { ClusterAccess } from "../../admin/cluster/cluster-access.ts";
import { planConversion } from "../../admin/convert/convert.ts";
import { finishInstallation, importIfStopped } from "../../admin/convert/import-data.ts";
import { badArguments, type CliInvocation } from "../../platform/cli/index.ts";
import { loadCommandConfig, prepare } from "./connection.ts";
import { confirmAndRun, readTaskOptions } from "./run-task.ts";

export async function convert(invocation: CliInvocation): Promise<void> {
  const { args, flags, io } = invocation;
  if (args.length > 0) throw badArguments("cluster convert command accepts no arguments");
  const access = new ClusterAccess(await loadCommandConfig(invocation));
  const options = {
    ...readTaskOptions(invocation),
    settingsFile: flags.text("file"),
    storeLog: io.stderr,
    mayLoosen: flags.bool("loosen-sandbox") || !flags.bool("yes") || flags.bool("dry-run"),
  };
  await confirmAndRun(invocation, () => planConversion(access, options));
}

export async function importData(invocation: CliInvocation): Promise<void> {
  const { args, flags, io } = invocation;
  prepare(invocation);
  if (args.length > 0 || flags.bool("dry-run")) throw badArguments("this command accepts no arguments or --dry-run");
  const run = flags.bool("installing") ? finishInstallation : importIfStopped;
  io.stdout.write(`${await run({ settingsFile: flags.text("file"), env: io.env, storeLog: io.stderr })}\n`);
}

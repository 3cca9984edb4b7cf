// What init does after it has written the settings: authentication for --auth, and the daily backup.

import { planFirstAuth } from "../../../admin/auth/first-auth.ts";
import { defaultBackups, planBackupSetup } from "../../../admin/backup/cluster-backups.ts";
import type { Step } from "../../../admin/cluster/steps.ts";
import { planSettings } from "../../../admin/init/init.ts";
import type { Plan } from "../../../admin/init/plan.ts";
import { badArguments, type CliInvocation, type FlagValues } from "../../../platform/cli/index.ts";
import { requireExactText } from "../auth.ts";
import { readCertPaths } from "../cert-paths.ts";
import { readTaskOptions } from "../run-task.ts";
import { newPassword } from "../user.ts";

interface Situation {
  readonly plan: Plan;
  readonly isWritten: boolean;
  readonly startsBackups: boolean;
}

/** @throws {CliError} unless init can start the cluster alone */
export function checkAuthFlag(flags: FlagValues, plan: Plan | undefined): void {
  if (!flags.bool("auth")) return;
  if (plan?.kind !== "single" && plan?.kind !== "cluster") {
    throw badArguments("--auth is valid with --single and --cluster: other machines get the users of their cluster");
  }
  if (plan.kind === "cluster" && plan.hosts.length > 1) {
    throw badArguments("--auth needs a --cluster of one member: add the others with etcdctl cluster grow");
  }
  if (flags.text("file") === "-") throw badArguments("--auth needs a settings file to write, not -");
}

/** May prompt for a password, and changes nothing. */
export async function planServices(
  invocation: CliInvocation,
  { plan, isWritten, startsBackups }: Situation,
): Promise<Step[]> {
  const { flags, io } = invocation;
  const options = { ...readTaskOptions(invocation), ...readCertPaths(flags) };
  const planBackups = (): Promise<Step[]> => planBackupSetup(defaultBackups, options);
  if (!flags.bool("auth")) return startsBackups ? planBackups() : [];
  const readPassword = async (): Promise<string> => {
    if (flags.bool("dry-run")) return "unused";
    return requireExactText(await newPassword(io, { user: "root", isInteractive: io.stdin.isTerminal }), "password");
  };
  const auth = await planFirstAuth({
    ...options,
    name: plan.name,
    variables: [...planSettings(plan, undefined).keys()],
    isWritten,
    readPassword: plan.certificates === undefined ? readPassword : undefined,
  });
  // The first backup is to have the user root. So the member of an interrupted run may have data, but no backups yet.
  return [...auth, ...(flags.bool("recommended") ? await planBackups() : [])];
}

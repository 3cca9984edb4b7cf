import { checkRestorable } from "../../admin/restore/restore-others.ts";
import { badArguments, type CliInvocation, openOutcome } from "../../platform/cli/index.ts";
import { prepare } from "./connection.ts";
import { restoreMember } from "./restore-member.ts";

export async function restore(invocation: CliInvocation): Promise<void> {
  const { flags, io } = invocation;
  prepare(invocation);
  if (flags.bool("list")) return (await import("./restore-list.ts")).listRestorePoints(invocation);
  if (flags.bool("prepare")) return (await import("./restore-prepare.ts")).prepareMachine(invocation);
  if (flags.text("from") !== "") return (await import("./restore-from.ts")).restoreFrom(invocation);
  const unused = ["name", "address", "data-dir"].find((name) => flags.isGiven(name));
  if (unused !== undefined) throw badArguments(`--${unused} is valid only with --from`);
  if (flags.text("like") !== "" && flags.text("ssh-command") !== "") {
    throw badArguments("--like restores only this member, and accepts no --ssh-command");
  }
  const { isDryRun, finish } = openOutcome(invocation);
  if (flags.text("as") !== "") {
    const machine = { memberFile: flags.text("file"), serviceName: flags.text("service") || undefined, env: io.env };
    await checkRestorable(flags.text("as"), machine);
    // The member of --like is not restored yet.
    if (isDryRun) return finish(true);
  }
  const { isChanged, fields } = await restoreMember(invocation);
  finish(isChanged, fields);
}

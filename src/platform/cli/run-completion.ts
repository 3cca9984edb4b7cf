import { CliError, exitCodes } from "./cli-error.ts";
import type { CliInvocation, Command } from "./command.ts";
import { completionScript, isShell } from "./completion/completion-script.ts";

export async function run({ io, program, args, flags }: CliInvocation): Promise<void> {
  const [shell, ...others] = args;
  if (others.length > 0 || shell === undefined) {
    throw new CliError(exitCodes.error, `accepts 1 arg(s), received ${args.length}`);
  }
  if (!isShell(shell)) {
    const text = `invalid argument ${JSON.stringify(shell)} for "${program.root.name} completion"; expected bash, zsh, fish or powershell`;
    throw new CliError(exitCodes.error, text);
  }
  const root = flags.bool("no-descriptions") ? withoutDescriptions(program.root) : program.root;
  io.stdout.write(await completionScript(shell, root));
}

function withoutDescriptions(command: Command): Command {
  const { flags = [], sharedFlags = [], commands = [] } = command;
  return {
    ...command,
    short: "",
    flags: flags.map((flag) => ({ ...flag, help: "" })),
    sharedFlags: sharedFlags.map((flag) => ({ ...flag, help: "" })),
    commands: commands.map(withoutDescriptions),
  };
}

import type { CliInvocation } from "./command.ts";
import { printHelp } from "./run-program.ts";

export async function run({ io, program, args }: CliInvocation): Promise<void> {
  await printHelp(program, args, io);
}

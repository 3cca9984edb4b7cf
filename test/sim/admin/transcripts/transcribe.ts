import { join } from "node:path";
import type { Program } from "../command.ts";
import { Session } from "./session.ts";
import { statesByCommand } from "./states.ts";

export const commands: readonly string[] = Object.keys(statesByCommand);

export function recordingOf(command: string): string {
  return join(import.meta.dirname, "testdata", `${command}-1.3.0.txt`);
}

/** What a command prints and does in each of its states. */
export async function transcribe(command: string, program?: Program): Promise<string> {
  const parts: string[] = [];
  for (const [name, state] of Object.entries(statesByCommand[command]!)) {
    parts.push(`# ${name}\n\n${await new Session(program).transcribe(state)}`);
  }
  return parts.join("");
}

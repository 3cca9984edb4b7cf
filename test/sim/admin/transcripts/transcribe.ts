import { join } from "node:path";
import { Session } from "./session.ts";
import { statesByCommand } from "./states.ts";

export const commands: readonly string[] = Object.keys(statesByCommand);

export function recordingOf(command: string): string {
  return join(import.meta.dirname, "testdata", `${command}.txt`);
}

/** What a command prints and does in each of its states. */
export async function transcribe(command: string): Promise<string> {
  const parts: string[] = [];
  for (const [name, state] of Object.entries(statesByCommand[command]!)) {
    parts.push(`# ${name}\n\n${await new Session().transcribe(state)}`);
  }
  return parts.join("");
}

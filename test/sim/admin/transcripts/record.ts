// Records what release 1.3 does in the states of states.ts. Run it after you have added a state.
import { mkdirSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { loadRelease } from "../release-1.3.ts";
import { commands, recordingOf, transcribe } from "./transcribe.ts";

const program = await loadRelease();
for (const command of process.argv.length > 2 ? process.argv.slice(2) : commands) {
  mkdirSync(dirname(recordingOf(command)), { recursive: true });
  writeFileSync(recordingOf(command), await transcribe(command, program));
}

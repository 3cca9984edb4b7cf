// The pages in `examples/` show a shell session each. These sessions are the tests: their commands are run, and their
// output must appear.
import { readFileSync } from "node:fs";
import { join } from "node:path";

const directory = join(import.meta.dirname, "../../examples");

/**
 * A command, or a comment that says what happens to the network or to etcd; and all lines that are printed until the
 * next one.
 */
export interface Step {
  readonly action: string;
  readonly lines: readonly string[];
}

/** The session on the page of a program. */
export function readTranscript(program: string): readonly Step[] {
  const page = readFileSync(join(directory, program, "README.md"), "utf8");
  const session = /^```console\n(.*?)^```$/ms.exec(page)?.[1];
  if (session === undefined) throw new Error(`examples/${program}/README.md shows no session`);
  const steps: { action: string; lines: string[] }[] = [];
  for (const line of session.trimEnd().split("\n")) {
    if (/^[$#] /.test(line)) steps.push({ action: line, lines: [] });
    else steps.at(-1)!.lines.push(line);
  }
  return steps;
}

// Runs the steps of docs/guide on the machines of test/appliance/guide/walk, whose shell functions it calls.
//
//   follow-guide.ts <directory>                  all pages; compares the output, and exits with 1 if any differs
//   follow-guide.ts <directory> <page>#<anchor>  the commands of one section, to which another one refers
import { spawn } from "node:child_process";
import { EventEmitter, once } from "node:events";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { stripVTControlCharacters } from "node:util";
import { type Commands, guidePages, matchesOutput, parseSteps, type Step } from "./guide-steps.ts";

const hangMs = 180_000;
const [directory, only] = process.argv.slice(2) as [string, string?];

/** A shell command at which an operator confirms every prompt. */
class Terminal {
  readonly exited: Promise<number | null>;
  readonly #events = new EventEmitter();
  #raw = "";

  constructor(command: string, args: readonly string[] = []) {
    const child = spawn("bash", ["-c", `exec 2>&1; ${command}`, "bash", ...args]);
    child.stdout.setEncoding("utf8").on("data", (text: string) => {
      this.#raw += text;
      if (/yes or no.*: $/.test(this.output)) child.stdin.write("yes\n");
      this.#events.emit("output");
    });
    this.exited = once(child, "close").then(([code]) => code);
  }

  get output(): string {
    // A progress line is overwritten after a carriage return.
    return stripVTControlCharacters(this.#raw)
      .replace(/\r+\n/g, "\n")
      .replace(/[^\n]*\r/g, "");
  }

  /** Resolves once the output begins like this, or the command has exited or hangs. */
  async awaitOutput(shown: string): Promise<void> {
    const ended = Promise.race([this.exited, delay(hangMs, undefined, { ref: false })]).then(() => false);
    while (!matchesOutput(`${shown}...`, this.output)) {
      if (!(await Promise.race([once(this.#events, "output"), ended]))) return;
    }
  }

  /** @throws {Error} with the output if the command hangs, or does not end as expected */
  async finish({ succeeds } = { succeeds: true }): Promise<string> {
    const code = await Promise.race([this.exited, delay(hangMs, "hangs", { ref: false })]);
    if (code === "hangs") throw new Error(`it hangs:\n${this.output}`);
    if ((code === 0) !== succeeds) throw new Error(`its exit code is ${code}:\n${this.output}`);
    return this.output;
  }
}

const type = (machine: string, script: string): Terminal => new Terminal('type_on "$@"', [machine, script]);

/** The commands that the page has left running. */
let running: Terminal | undefined;

/** @returns the output, and the pattern that it has to match */
async function runStep(step: Step): Promise<{ printed: string; shown?: string | undefined }> {
  if (step.kind === "hook") return { printed: await new Terminal(step.script).finish() };
  if (step.kind === "continued") return { printed: await running!.finish(), shown: `...\n${step.output}` };
  const { machines, manner, script, output } = step;
  if (manner === "repeated") return { printed: await repeat(step), shown: output };
  if (manner === "background") {
    running = type(machines[0]!, script);
    await running.awaitOutput(only === undefined ? output! : `...\n${output!.trimEnd().split("\n").at(-1)}\n`);
    return { printed: running.output, shown: `${output}...` };
  }
  let printed = "";
  for (const machine of machines) printed += await type(machine, script).finish({ succeeds: manner === "once" });
  return { printed, shown: output };
}

async function repeat({ machines, script, output }: Commands): Promise<string> {
  const deadline = Date.now() + hangMs;
  for (;;) {
    const printed = await type(machines[0]!, script).finish().catch(String);
    if (matchesOutput(output!, printed) || Date.now() > deadline) return printed;
    await delay(1_000);
  }
}

const indent = (text: string): string => text.trimEnd().replace(/^/gm, "          ");

const [onlyPage, onlySection] = only?.split("#") ?? [];
for (const page of onlyPage === undefined ? guidePages : [onlyPage]) {
  const all = parseSteps(readFileSync(join(directory, page), "utf8"));
  const steps = all.filter(({ section, kind }) => only === undefined || (section === onlySection && kind !== "hook"));
  if (only !== undefined && steps.length === 0) throw new Error(`${only} has no commands`);
  for (const step of steps) {
    const name = `${page}:${step.place} ${step.kind === "continued" ? "the command finishes" : step.script.split("\n", 2).at(-1)}`;
    const { printed, shown } = await runStep(step).catch(({ message }: Error) => {
      console.log(`FAILED  ${name}\n${indent(message)}`);
      process.exit(1);
    });
    const isAsShown = only !== undefined || shown === undefined || matchesOutput(shown, printed);
    console.log(isAsShown ? `ok      ${name}` : `FAILED  ${name}\n        it prints this instead:\n${indent(printed)}`);
    if (!isAsShown) process.exitCode = 1;
  }
}

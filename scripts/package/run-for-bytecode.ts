// Runs the program that APPLIANCE_PROGRAM names from the files in the current directory, as the single executable runs
// it from its own, so that packaging/save-bytecode.mjs saves bytecode that fits there.
import { existsSync, readFileSync } from "node:fs";
import { EmbeddedModules } from "../../src/bin/executable/embedded-modules.ts";

/** The longest delay of a timer. */
const neverMs = 2 ** 31 - 1;

/** Bytecode is reproducible only if the same functions run, however slow the machine is. So no time passes. */
function stopTime(): void {
  const { setTimeout, setInterval } = globalThis;
  Object.assign(globalThis, {
    setTimeout: (run: () => void, delayMs = 0) => setTimeout(run, delayMs > 0 ? neverMs : 0),
    setInterval: (run: () => void) => setInterval(run, neverMs),
  });
  performance.now = () => 0;
  // A member's request IDs contain the time, and bytecode records whether their halves were small integers.
  if (process.env.APPLIANCE_PROGRAM === "etcd") Date.now = () => Date.UTC(2026, 0, 1);
}

stopTime();
const read = (name: string): Buffer | undefined => (existsSync(name) ? readFileSync(name) : undefined);
new EmbeddedModules(read).load(`${process.env.APPLIANCE_PROGRAM}.code`);

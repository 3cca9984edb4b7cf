// Prints after how many calls V8's compilers have compiled a function, before and after `tuneV8`, as JSON. Needs
// its own process: compiling on other threads takes unpredictable time, and can only be disabled at the start.
import { runInThisContext } from "node:vm";
import { tuneV8 } from "../tune-v8.ts";

const status: (of: unknown) => number = runInThisContext("(of) => %GetOptimizationStatus(of)");

/** Values from V8's runtime.h. */
const bits = { maglev: 1 << 4, turbofan: 1 << 5 };
const callsMax = 20_000;

function callsUntilCompiled(source: string): { maglev: number; turbofan: number } {
  const compiled = runInThisContext(source) as (n: number) => number;
  const calls = { maglev: callsMax, turbofan: callsMax };
  for (let n = 1; n < callsMax; n++) {
    compiled(n);
    if (status(compiled) & bits.maglev) calls.maglev = Math.min(calls.maglev, n);
    if (status(compiled) & bits.turbofan) calls.turbofan = Math.min(calls.turbofan, n);
  }
  return calls;
}

const before = callsUntilCompiled("(n) => n * 2 + 1");
tuneV8();
const after = callsUntilCompiled("(n) => n * 3 + 1");
console.log(JSON.stringify({ before, after }));

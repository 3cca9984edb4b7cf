import { setFlagsFromString } from "node:v8";

/**
 * Approximate number of calls after which V8 compiles a function with its mid-tier and its top-tier compiler; V8's
 * defaults are 400 and 3,000. A server runs the same code for months. Until it is compiled, compiler threads take CPU
 * time from requests and delay them: a few thousand requests with these numbers, tens of thousands with the defaults.
 * Half of these numbers gained nothing more.
 */
const callsUntilCompiled = { maglev: 200, turbofan: 1_000 };

/**
 * Call this when the server is running and its code is loaded. V8 rejects code cached under other flags (Node's own,
 * and the bytecode in the build): set as options of the process, these flags would make every start a quarter slower.
 */
export function compileSooner(): void {
  setFlagsFromString(`--invocation-count-for-maglev=${callsUntilCompiled.maglev}`);
  setFlagsFromString(`--invocation-count-for-turbofan=${callsUntilCompiled.turbofan}`);
}

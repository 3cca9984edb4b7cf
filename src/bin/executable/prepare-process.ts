// What the launchers do before they start Node: see scripts/build/launcher.ts for the reasons.
import { nodeVariables, savedVariablePrefix } from "../../platform/base/index.ts";

/** Puts Node's variables aside. If Node may have acted on one, the process starts over with the same ID. */
export function leaveNodeVariables(): void {
  const { env } = process;
  const found = nodeVariables.filter((name) => env[name] !== undefined);
  for (const name of found) {
    env[savedVariablePrefix + name] = env[name];
    delete env[name];
  }
  // The executable is built to ignore NODE_OPTIONS.
  if (found.every((name) => name === "NODE_OPTIONS")) return;
  process.execve!(process.execPath, [process.argv0, ...process.argv.slice(2)], env);
}

/** glibc's M_ARENA_MAX. */
const arenaMaxParameter = -8;

/** v8::V8::SetFlagsFromString(const char*). Loading node:v8 for it would cost a tenth of a short command's time. */
const setV8Flags = "_ZN2v82V818SetFlagsFromStringEPKc";

/** Call it before the first asynchronous file operation, which starts the thread pool. */
export function tuneRuntime(): void {
  const { functions } = process.getBuiltinModule("node:ffi").dlopen(null, {
    mallopt: { arguments: ["i32", "i32"], return: "i32" },
    [setV8Flags]: { arguments: ["buffer"], return: "void" },
  });
  // V8 has read it, and rejects bytecode that was made under other flags, Node's own included.
  functions[setV8Flags](Buffer.from("--initial-heap-size=0\0"));
  if (!process.env.MALLOC_ARENA_MAX) functions.mallopt(arenaMaxParameter, 2);
  process.env.UV_THREADPOOL_SIZE ||= "8";
}

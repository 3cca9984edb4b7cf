// Does for the single executable what the launchers do before they start Node. See scripts/build/launcher.ts.
import { nodeVariables, savedVariablePrefix } from "../../platform/base/index.ts";

/**
 * Renames Node's environment variables so that they have no effect. If Node may already have acted on one, the process
 * executes itself again, which keeps its process ID.
 */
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

/** Call it before the first asynchronous file operation, which starts the thread pool. */
export function tuneRuntime(): void {
  process.env.UV_THREADPOOL_SIZE ||= "8";
  if (process.env.MALLOC_ARENA_MAX) return;
  try {
    const libc = process.getBuiltinModule("node:ffi").dlopen(null, {
      mallopt: { arguments: ["i32", "i32"], return: "i32" },
    });
    libc.functions.mallopt(arenaMaxParameter, 2);
  } catch {
    // The failure is harmless: with glibc's default of one arena per thread, the process only uses more memory.
  }
}

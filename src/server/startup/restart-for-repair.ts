// A member that needs a repair executes its program again. It keeps its process ID, so this needs no service manager,
// and units that depend on it keep running. The fault is passed in the environment, as the disk may be the problem.
import { accessSync, constants } from "node:fs";
import { getGivenArguments } from "../../platform/cli/index.ts";
import type { Log } from "../../platform/host/index.ts";
import type { DataFault } from "../core/index.ts";

const variable = "APPLIANCE_DATA_FAULT";

/** The fault for which this process has restarted itself, if any. */
export function takeInheritedFault(): DataFault | undefined {
  const text = process.env[variable];
  delete process.env[variable];
  return text ? (JSON.parse(text) as DataFault) : undefined;
}

export function restartForRepair(fault: DataFault, log: Log): never {
  const logger = log.logger("server");
  const purpose = fault.kind === "conflict" ? "to wait for an operator" : "to repair the member's data";
  logger.warn(`restarting ${purpose}`, { cause: fault.cause });
  log.flushNow();
  // A single executable has Node's options and the script built in.
  const isSingle = process.getBuiltinModule("node:sea").isSea();
  const program = [process.argv0, ...(isSingle ? [] : [...process.execArgv, "--", process.argv[1]!])];
  try {
    // Node aborts if the system call fails, and an upgrade may have removed the program.
    accessSync(process.execPath, constants.X_OK);
    const env = { ...process.env, ...(isSingle && { APPLIANCE_PROGRAM: "etcd" }), [variable]: JSON.stringify(fault) };
    process.execve!(process.execPath, [...program, ...getGivenArguments()], env);
  } catch (error) {
    logger.fatal("cannot restart", { error: String(error) });
    log.flushNow();
  }
  process.exit(1);
}

import { isatty } from "node:tty";

/** Signals that mean "stop": from the service manager and the terminal. */
const stopSignals = ["SIGTERM", "SIGINT"] as const;
export type StopSignal = (typeof stopSignals)[number];

export interface StopHandlers {
  /** Called for the first signal. It should shut down gracefully and then call `exitWithSignal(signal)`. */
  readonly graceful: (signal: StopSignal) => void;
  /** Called for a second signal during the shutdown, as the last chance to log. The process is killed afterwards. */
  readonly forced: (signal: StopSignal) => void;
}

/**
 * Passes the first SIGTERM or SIGINT to `graceful`; a second one kills the process. SIGPIPE never does (Node ignores
 * it).
 * @returns A function that restores the default behaviour.
 */
export function onStopSignals(handlers: StopHandlers): () => void {
  let stopping = false;
  const listen = (signal: StopSignal): void => {
    if (stopping) {
      handlers.forced(signal);
      exitWithSignal(signal);
      return;
    }
    stopping = true;
    handlers.graceful(signal);
  };
  for (const signal of stopSignals) process.on(signal, listen);
  return () => {
    for (const signal of stopSignals) process.off(signal, listen);
  };
}

/**
 * SIGHUP makes a service reload its files. A program started in a terminal exits on it instead.
 * @returns A function that restores the default behaviour.
 */
export function onReloadSignal(listener: () => void): () => void {
  if (isatty(0)) return () => {};
  process.on("SIGHUP", listener);
  return () => process.off("SIGHUP", listener);
}

/**
 * Terminates the process as the signal would have (143 and 130 in shells), as etcd does after a graceful stop. Process
 * 1 of a container cannot be killed by its own signal and exits with 0.
 */
export function exitWithSignal(signal: StopSignal): void {
  if (process.pid === 1) process.exit(0);
  process.removeAllListeners(signal);
  process.kill(process.pid, signal);
}

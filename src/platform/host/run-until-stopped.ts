import type { Logger } from "../base/index.ts";
import { keepAlive } from "./keep-alive.ts";
import type { Log } from "./log.ts";
import type { SystemdNotify } from "./sd-notify.ts";
import { exitWithSignal, onStopSignals } from "./signals.ts";

/** For programs without data to save: waits for a signal, calls `stop`, and exits with that signal. Never resolves. */
export function runUntilStopped(
  { log, logger, notify }: { readonly log: Log; readonly logger: Logger; notify: SystemdNotify },
  stop: () => Promise<unknown>,
): Promise<never> {
  // `stop` may wait for timers after it has closed the last socket.
  keepAlive();
  return new Promise((_, reject) => {
    onStopSignals({
      graceful(signal) {
        logger.info("received signal; shutting down", { signal });
        notify.stopping("stopping");
        stop()
          .then(() => log.close())
          .then(() => exitWithSignal(signal))
          .catch(reject);
      },
      forced: () => log.flushNow(),
    });
  });
}

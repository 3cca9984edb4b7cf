import type { CliIo } from "./io.ts";

/** Aborts on SIGINT or SIGTERM; the program must then exit by itself. */
export function interruption(deps: Pick<CliIo, "interrupted">): AbortSignal {
  const controller = new AbortController();
  void deps.interrupted().then(() => controller.abort());
  return controller.signal;
}

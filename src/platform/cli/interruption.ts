import type { CliIo } from "./io.ts";

/** Aborts when a signal asks the program to end; the program must then end by itself. */
export function interruption(deps: Pick<CliIo, "interrupted">): AbortSignal {
  const controller = new AbortController();
  void deps.interrupted().then(() => controller.abort());
  return controller.signal;
}

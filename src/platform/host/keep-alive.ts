// Node exits as soon as no handle is referenced, and the timers of `RealClock` are not. Work that may wait for such a
// timer while no socket is open has to keep the process alive itself.

/** The timer does nothing, so any long interval will do. */
const intervalMs = 3_600_000;

/** Keeps the process alive until the returned function is called. */
export function keepAlive(): () => void {
  const timer = setInterval(() => undefined, intervalMs);
  return () => clearInterval(timer);
}

/** Keeps the process alive until `work` settles. */
export function keepAliveDuring<T>(work: Promise<T>): Promise<T> {
  return work.finally(keepAlive());
}

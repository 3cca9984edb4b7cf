interface Run<Result> {
  readonly current: Promise<Result>;
  /** Shared by the callers that arrived during the current run. */
  next: Promise<Result> | undefined;
}

/**
 * Lets concurrent callers share a job, so that a flood of them causes one run at a time per key. A caller never gets
 * the result of a run that began before its call, so the result is as recent as that of a run of its own.
 */
export class SharedRuns<Key, Result> {
  readonly #runs = new Map<Key, Run<Result>>();

  /** @param job - must be equivalent for equal keys, and reject instead of throwing */
  run(key: Key, job: () => Promise<Result>): Promise<Result> {
    const running = this.#runs.get(key);
    if (running === undefined) return this.#begin(key, job);
    const begin = (): Promise<Result> => this.#begin(key, job);
    running.next ??= running.current.then(begin, begin);
    return running.next;
  }

  #begin(key: Key, job: () => Promise<Result>): Promise<Result> {
    const run: Run<Result> = { current: job(), next: undefined };
    this.#runs.set(key, run);
    const forget = (): void => {
      if (run.next === undefined) this.#runs.delete(key);
    };
    run.current.then(forget, forget);
    return run.current;
  }
}

// A multi-machine command may be interrupted at any point, and its next run resumes. To cover every such point, each
// change that outlives the process is reported here, and tests interrupt the command after each one: see
// test/admin/cluster/killed-etcdctl.ts.

type Listener = (change: string) => void;

let listener: Listener = () => undefined;
let count = 0;

/** Call this after a file, a service or the cluster was changed. */
export function recordChange(what: string): void {
  count++;
  listener(what);
}

/** Runs a step. A step that reports no change is itself counted as one change. */
export async function runAsChange<T>(step: string, run: () => Promise<T>): Promise<T> {
  const before = count;
  const result = await run();
  if (count === before) recordChange(step);
  return result;
}

export function onDurableChange(called: Listener): void {
  listener = called;
}

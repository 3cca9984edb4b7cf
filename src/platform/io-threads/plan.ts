/** How many threads a member may start, and when. */
export interface ThreadPlan {
  readonly threadsMax: number;
  /** New connections go to I/O threads only while the main thread has at least this many connections. */
  readonly mainConnections: number;
  /** Another thread starts when each running one has this many connections. */
  readonly threadConnections: number;
}

interface Machine {
  /** The number of cores that the process may use, given its CPU affinity and its cgroup's quota. */
  readonly cores: number;
  readonly memoryBytes: number;
}

/** Smaller machines get no I/O threads, as the main thread, the collector and disk I/O can use two or three cores. */
const coresMin = 4;
/** A thread takes 10 MB at first, and up to 100 MB between garbage collections. */
const memoryBytesPerThread = 2 ** 30;
/** Two threads keep the main thread busy with requests; further ones help with handshakes. */
const autoThreadsMax = 4;
/** Fewer connections do not justify a thread. If busy, they batch requests, so it would only add latency and memory. */
const autoConnections = 128;

/** @param setting - `--io-threads`. With a number, the threads get every connection. */
export function planThreads(setting: number | "auto", { cores, memoryBytes }: Machine): ThreadPlan {
  if (setting !== "auto") return { threadsMax: setting, mainConnections: 0, threadConnections: 1 };
  const affordable = Math.floor(Math.min(autoThreadsMax, cores / 2, memoryBytes / memoryBytesPerThread));
  const threadsMax = cores < coresMin ? 0 : affordable;
  return { threadsMax, mainConnections: autoConnections, threadConnections: autoConnections };
}

/** How many threads a member may start, and when. */
export interface ThreadPlan {
  readonly threadsMax: number;
  /** A connection goes to a thread only while the main thread has this many. */
  readonly mainConnections: number;
  /** Another thread starts when each running one has this many connections. */
  readonly threadConnections: number;
}

interface Machine {
  /** Within the CPU affinity and the cgroup's quota. */
  readonly cores: number;
  readonly memoryBytes: number;
}

/** The main thread, the garbage collector and the disk's threads can use two or three. */
const coresMin = 4;
/** A thread takes 10 MB at first, and up to 100 MB between garbage collections. */
const memoryBytesPerThread = 2 ** 30;
/** Two threads keep the main thread busy with requests; further ones help with handshakes. */
const autoThreadsMax = 4;
/** A few busy connections send requests in batches, and a thread would only add latency and memory. */
const autoConnections = 128;

/** @param setting - `--io-threads`. With a number, the threads get every connection. */
export function planThreads(setting: number | "auto", { cores, memoryBytes }: Machine): ThreadPlan {
  if (setting !== "auto") return { threadsMax: setting, mainConnections: 0, threadConnections: 1 };
  const affordable = Math.floor(Math.min(autoThreadsMax, cores / 2, memoryBytes / memoryBytesPerThread));
  const threadsMax = cores < coresMin ? 0 : affordable;
  return { threadsMax, mainConnections: autoConnections, threadConnections: autoConnections };
}

/** The number of past events that are kept for watchers, as in upstream etcd. */
export const historyEvents = 1_000;
/** The default limit on the total size of the values in the history. Beyond it, the oldest events are evicted. */
export const historyBytesDefault = 256 * 1024 * 1024;
/** Nodes that are listed, deleted or expire in one event loop tick: a few microseconds each. */
export const nodesPerTick = 200;

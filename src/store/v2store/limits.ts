/** Events that watchers can still request, as in upstream etcd. */
export const historyEvents = 1_000;
/** Total size of their values, unless the member has too little memory. Beyond it the oldest events are evicted. */
export const historyBytesDefault = 256 * 1024 * 1024;
/** Nodes that are listed, deleted or expire in one event loop tick: a few microseconds each. */
export const nodesPerTick = 200;

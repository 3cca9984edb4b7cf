/** Events that watchers can still ask for, as in upstream etcd. */
export const historyEvents = 1_000;
/** Total size of their values. Beyond it the oldest events are evicted. */
export const historyBytesMax = 256 * 1024 * 1024;
/** Nodes that are listed, deleted or expire in one turn of the event loop: a few microseconds each. */
export const nodesPerTurn = 200;

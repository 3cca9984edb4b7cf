/** Maximum size of a form, relative to the largest request: every byte of a value may be escaped, as `%00`. */
export const formBytesPerRequestByte = 3;
/**
 * The maximum number of fields in a form or query. It is limited because all fields are parsed in one tick of the event
 * loop. The API defines about fifteen.
 */
export const formFieldsMax = 1_000;
/**
 * The maximum depth of a key that is written. Each parent directory is stored with its whole path, so the cost grows
 * quadratically with the depth.
 */
export const keyLevelsMax = 200;
/** Maximum events queued for a client; beyond that its stream ends, as in upstream etcd. */
export const waitingEventsMax = 2_000;
/** The maximum memory of a client's queued events, so that a stuck client is noticed long before the budget is full. */
export const waitingBytesMax = 16 * 1024 * 1024;
/**
 * The memory that a large listing reserves in addition to its first chunk. It covers the later chunks, and the nodes
 * that change while the listing is read.
 */
export const largeReadBytes = 256 * 1024;
/** Maximum size of a body about members, users or roles. */
export const jsonBytesMax = 1024 * 1024;

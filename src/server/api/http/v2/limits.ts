/** Maximum size of a form, relative to the largest request: every byte of a value may be escaped, as `%00`. */
export const formBytesPerRequestByte = 3;
/** Fields of a form or a query, which are parsed in one tick of the event loop. The API knows about fifteen. */
export const formFieldsMax = 1_000;
/** Levels of a key that is written. Each directory above it is stored with its whole path, so the cost is quadratic. */
export const keyLevelsMax = 200;
/** Maximum events queued for a client; beyond that its stream ends, as in upstream etcd. */
export const waitingEventsMax = 2_000;
/** The same for the memory that they reserve, so that a stuck client is noticed long before a large budget is full. */
export const waitingBytesMax = 16 * 1024 * 1024;
/** Reserved for a large listing besides its first piece: later pieces, and the nodes that change while it is read. */
export const largeReadBytes = 256 * 1024;
/** Maximum size of a body about members, users or roles. */
export const jsonBytesMax = 1024 * 1024;

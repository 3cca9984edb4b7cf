const kib = 1024;

/** Shared memory for each direction of a thread's channel. */
export const ringBytes: number = 1024 * kib;
/** Largest payload of a record. Longer messages take several. */
export const recordBytesMax: number = 64 * kib;
/** Records read from a channel per event loop tick. */
export const recordsPerTick = 1_000;

/** An I/O thread stops reading a socket when the main thread has this much unconsumed input from it. */
export const inputWindowBytes: number = 256 * kib;
/** The window is reopened in steps of this size. */
export const creditBytes: number = 64 * kib;
/** The limit on a connection's output that is buffered in an I/O thread because the kernel has not accepted it yet. */
export const outputWindowBytes: number = 512 * kib;
/**
 * A write completes once the kernel has accepted all but this many bytes of the output. Small responses therefore need
 * no confirmation from the thread, while bulk data waits in the main thread, where other responses can overtake it.
 */
export const unconfirmedBytesMax: number = 16 * kib;
/** How long a thread tries to send the output of a destroyed connection, as the kernel would. */
export const lingerMs = 1_000;

/** A thread without connections exits after this time, which frees its memory. */
export const idleThreadMs = 60_000;
/** After a crash no thread is started for this long. */
export const restartDelayMs = 10_000;
/** A thread that takes longer to exit is terminated. */
export const exitMaxMs = 1_000;

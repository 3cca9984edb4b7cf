/**
 * Maximum size of standard input held in memory: a line, or everything if it is one value. More than a client can send
 * in a request, so nothing usable is rejected.
 */
export const inputBytesMax = 16 * 1024 * 1024;

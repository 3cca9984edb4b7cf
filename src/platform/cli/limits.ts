/**
 * The most standard input that is held in memory, either as one line or as one value. It exceeds what a client can send
 * in a request, so no usable input is rejected.
 */
export const inputBytesMax = 16 * 1024 * 1024;

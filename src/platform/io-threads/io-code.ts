/** The entry point of the I/O threads. A build puts the code itself here, as in `server/limits-file/limits-code.ts`. */
export const ioCode: URL | string = new URL("./io-work.ts", import.meta.url);

/** Code of the I/O threads. A build has the code itself here: see `server/limits-file/limits-code.ts`. */
export const ioCode: URL | string = new URL("./io-work.ts", import.meta.url);

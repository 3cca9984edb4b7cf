/**
 * Code of the thread that reads a large limits file. A build has the code itself here instead of its location, as the
 * files of a running member may be replaced by another version.
 */
export const limitsCode: URL | string = new URL("./limits-work.ts", import.meta.url);

/**
 * Code of the password threads. A build has the code itself here instead of its location, as the files of a running
 * member may be replaced by another version.
 */
export const passwordCode: URL | string = new URL("./password-work.ts", import.meta.url);

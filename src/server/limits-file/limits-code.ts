/**
 * Code of the thread that reads a large limits file. A build has the code itself here: see
 * `server/tokens/password-code.ts`.
 */
export const limitsCode: URL | string = new URL("./limits-work.ts", import.meta.url);

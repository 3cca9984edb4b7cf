export { AuthStore, type Identity, loadAuthStore, type Need, nobody } from "./auth-store.ts";
export { mistakeIn } from "./errors.ts";
export type { KeyRange } from "./key-ranges.ts";
export { parseSimpleToken, SimpleTokens } from "./simple-tokens.ts";

export { AuthStore, type Identity, loadAuthStore, type Need, nobody } from "./auth-store.ts";
export type { KeyRange } from "./key-ranges.ts";
export { mistakeIn } from "./mistakes.ts";
export { parseSimpleToken, SimpleTokens } from "./simple-tokens.ts";

export { AuthStore, type Identity, loadAuthStore, type Need, anonymous } from "./auth-store.ts";
export { validateAuthChange } from "./validate-change.ts";
export type { KeyRange } from "./key-ranges.ts";
export { parseSimpleToken, SimpleTokens } from "./simple-tokens.ts";

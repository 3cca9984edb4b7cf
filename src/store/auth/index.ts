export { AuthStore, anonymous, type Identity, loadAuthStore, type Need } from "./auth-store.ts";
export type { KeyRange } from "./key-ranges.ts";
export { parseSimpleToken, SimpleTokens } from "./simple-tokens.ts";
export { validateAuthChange } from "./validate-change.ts";

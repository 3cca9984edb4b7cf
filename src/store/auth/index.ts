export type { AuthBuckets } from "./accounts.ts";
export {
  type AuthListener,
  AuthStore,
  anonymous,
  type Identity,
  loadAuthStore,
  type RequiredPermission,
} from "./auth-store.ts";
export type { KeyRange } from "./key-ranges.ts";
export { includesAccess, isSameRange, planReplacement } from "./replace-permission.ts";
export { parseSimpleToken, SimpleTokens } from "./simple-tokens.ts";
export { validateAuthChange } from "./validate-change.ts";

export { checkJwtKeys, JwtTokens, listJwtKeyFiles } from "./jwt-tokens.ts";
export { BcryptPasswords } from "./passwords.ts";

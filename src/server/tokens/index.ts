export { JwtTokens } from "./jwt-tokens.ts";
export { BcryptPasswords } from "./passwords.ts";

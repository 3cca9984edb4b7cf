import type { Credentials } from "../options/credentials.ts";

/** Passwords that are their own hashes. */
export const plainCredentials: Credentials = {
  passwords: { hash: async (password) => password, matches: async (password, hash) => password === hash },
  tokens: "simple",
  areCertificatesUsers: true,
  tokenTtlMs: 300_000,
};

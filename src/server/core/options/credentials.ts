import type { Identity } from "../../../store/auth/index.ts";

/** Hashes passwords with bcrypt, off the event loop. */
export interface Passwords {
  hash(password: string): Promise<string>;
  /** Takes the same time for a user without a hash, who never matches. */
  matches(password: string, hash: string | undefined): Promise<boolean>;
}

/** Self-contained tokens that carry the user's identity, so members need not store them (`--auth-token jwt,...`). */
interface SignedTokens {
  /** @throws {EtcdError} AuthVerifyOnly, if this member has no key to sign with */
  sign(identity: Identity): string;
  /** undefined if the token was not signed with the key or has expired. */
  verify(token: string): Identity | undefined;
}

export interface Credentials {
  readonly passwords: Passwords;
  /** Every member stores `simple` tokens. With `none`, clients authenticate by certificate only. */
  readonly tokens: "simple" | "none" | SignedTokens;
  /**
   * A client without a token is authenticated as the user in its certificate, as in upstream etcd with
   * `--client-cert-auth`.
   */
  readonly areCertificatesUsers: boolean;
  /** How long a simple token stays valid after its last use. */
  readonly tokenTtlMs: number;
}

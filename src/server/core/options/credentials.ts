import type { Identity } from "../../../store/auth/index.ts";

/** Hashes passwords with bcrypt, off the event loop. */
export interface Passwords {
  hash(password: string): Promise<string>;
  /** If `hash` is undefined the result is false, but the check takes as long as with a hash. */
  matches(password: string, hash: string | undefined): Promise<boolean>;
}

/** Self-contained tokens that carry the user's identity, so members need not store them (`--auth-token jwt,...`). */
interface SignedTokens {
  /** @throws {EtcdError} AuthVerifyOnly, if this member has no key to sign with */
  sign(identity: Identity): string;
  /** Returns the token's identity, or undefined if the token has expired or was not signed with the key. */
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

import { etcdErrors } from "../../platform/base/index.ts";
import { etcdserverpb } from "../../wire/protobuf/index.ts";
import type { CallLimit } from "./call-limit.ts";
import { ClientError } from "./client-error.ts";
import type { Credentials } from "./client-options.ts";

type Authenticate = (request: etcdserverpb.AuthenticateRequest) => Promise<etcdserverpb.AuthenticateResponse>;

/** A user's token: requested once for all calls that wait for it, and again when the servers no longer accept it. */
export class TokenSource {
  readonly #credentials: Credentials;
  readonly #authenticate: Authenticate;
  #token: Promise<string | undefined> | undefined;

  /** `authenticate` sends a request without a token, with its own time limit, and throws `ClientError`. */
  constructor(credentials: Credentials, authenticate: Authenticate) {
    this.#credentials = credentials;
    this.#authenticate = authenticate;
  }

  /**
   * Returns the token, logging in if necessary, or undefined if authentication is disabled.
   * @throws {ClientError} if the user or password is rejected
   */
  async token(limit: CallLimit): Promise<string | undefined> {
    const token = this.#token ?? this.#fetch();
    this.#token = token;
    try {
      return await limit.race(token);
    } catch (error) {
      // A failed login is forgotten, so that the next call tries again. If only this call ended, the login is kept.
      if (limit.error === undefined && this.#token === token) this.#token = undefined;
      throw error;
    }
  }

  /** Discards a token that a server has rejected, unless another call has already replaced it. */
  async drop(refused: string | undefined): Promise<void> {
    const kept = this.#token;
    if (kept === undefined || (await kept.catch(() => undefined)) !== refused) return;
    if (this.#token === kept) this.#token = undefined;
  }

  /** Discards the current token, so that the next call fetches a new one. */
  async renew(): Promise<void> {
    await this.drop(await this.#token?.catch(() => undefined));
  }

  async #fetch(): Promise<string | undefined> {
    if ("token" in this.#credentials) return this.#credentials.token;
    const { user, password } = this.#credentials;
    const request = etcdserverpb.AuthenticateRequest.create({ name: user, password });
    try {
      return (await this.#authenticate(request)).token;
    } catch (error) {
      if (!(error instanceof ClientError)) throw error;
      if (error.message === etcdErrors.AuthNotEnabled.message) return undefined;
      throw error;
    }
  }
}

import { etcdErrors } from "../../platform/base/index.ts";
import { etcdserverpb } from "../../wire/protobuf/index.ts";
import { backoffMs, type CallLimit, ClientError, isStaleToken, Status } from "../policy/index.ts";
import type { Credentials } from "./client-options.ts";
import { clientLimits } from "./limits.ts";

/** Sends the request without a token. @throws {ClientError} */
type Authenticate = (
  request: etcdserverpb.AuthenticateRequest,
  timeoutMs: number,
) => Promise<etcdserverpb.AuthenticateResponse>;

/** A user's token: requested once for all calls that wait for it, and again when the servers no longer accept it. */
export class TokenSource {
  /** Undefined if there is no password to get a token with. */
  readonly #request: etcdserverpb.AuthenticateRequest | undefined;
  readonly #authenticate: Authenticate;
  #token: string | undefined;
  #login: Promise<string> | undefined;

  constructor(credentials: Credentials | undefined, authenticate: Authenticate) {
    this.#authenticate = authenticate;
    if (credentials === undefined || "token" in credentials) this.#token = credentials?.token ?? "";
    else
      this.#request = etcdserverpb.AuthenticateRequest.create({
        name: credentials.user,
        password: credentials.password,
      });
  }

  /** The token. It is empty if none is needed, and undefined if a login is due. */
  get current(): string | undefined {
    return this.#token;
  }

  /** Logs in unless there is a token. `timeoutMs` applies only if no login is pending. @throws {ClientError} */
  async logIn(timeoutMs: number): Promise<string> {
    if (this.#token !== undefined) return this.#token;
    this.#login ??= this.#fetch(timeoutMs).finally(() => {
      this.#login = undefined;
    });
    return this.#login;
  }

  /** Like `logIn`, for as long as the limit allows. The shared login may have begun with less time. */
  async logInWithin(limit: CallLimit): Promise<string> {
    for (;;) {
      try {
        const leftMs = limit.deadlineMs - limit.deps.monotonicMs();
        return await limit.race(this.logIn(Math.min(leftMs, clientLimits.loginMsMax)));
      } catch (error) {
        if (!(error instanceof ClientError) || error.code !== Status.deadlineExceeded) throw error;
        await limit.pause(backoffMs(1, limit.deps.fraction()));
      }
    }
  }

  /** Whether the server has rejected a request before doing anything, and would accept it after a login. */
  isCuredByLogin({ message }: ClientError): boolean {
    return this.#request !== undefined && (isStaleToken(message) || message.includes(etcdErrors.UserEmpty.message));
  }

  /** Discards the token if it is the cause of the error, unless another call has already replaced it. */
  rejected(token: string, error: ClientError): void {
    if (this.#token === token && this.isCuredByLogin(error)) this.#token = undefined;
  }

  async #fetch(timeoutMs: number): Promise<string> {
    try {
      this.#token = (await this.#authenticate(this.#request!, timeoutMs)).token;
    } catch (error) {
      if (!(error instanceof ClientError) || error.message !== etcdErrors.AuthNotEnabled.message) throw error;
      this.#token = "";
    }
    return this.#token;
  }
}

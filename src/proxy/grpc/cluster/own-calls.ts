import { readFile } from "node:fs/promises";
import type { CallOptions, ClientOptions } from "../../../client/light/index.ts";
import { isStaleToken } from "../../../client/policy/index.ts";
import { etcdErrors } from "../../../platform/base/index.ts";
import { decodePasswordFile } from "../../../platform/config/index.ts";
import { etcdserverpb, type MethodDescriptor, services } from "../../../wire/protobuf/index.ts";
import type { Cluster } from "./cluster.ts";

const { Authenticate } = services["etcdserverpb.Auth"];

type Credentials = NonNullable<ClientOptions["credentials"]>;

/**
 * The proxy's calls on its own behalf, as the user given with --user. Clients never inherit this user's permissions.
 */
export class OwnCalls {
  readonly #cluster: Cluster;
  readonly #credentials: Credentials | undefined;
  #token: Promise<string> | undefined;

  constructor(cluster: Cluster, credentials: Credentials | undefined) {
    this.#cluster = cluster;
    this.#credentials = credentials;
  }

  /** @throws {StatusError} */
  async call<Request, Response>(
    method: MethodDescriptor<Request, Response>,
    message: Request,
    options: CallOptions = {},
  ): Promise<Response> {
    for (let isRenewed = false; ; isRenewed = true) {
      const token = await this.#login(options);
      const metadata = token === "" ? [] : [["token", token] as const];
      try {
        return await this.#cluster.call(method, message, { ...options, metadata });
      } catch (error) {
        // "User name is empty" means that authentication was enabled after the login attempt that returned no token.
        const { message: reason } = error as Error;
        const isOld = isStaleToken(reason) || reason === etcdErrors.UserEmpty.message;
        if (isRenewed || !isOld || this.#credentials === undefined) throw error;
        this.#token = undefined;
      }
    }
  }

  /** Returns the token, or an empty string if no user is configured or authentication is disabled. */
  async #login(options: CallOptions): Promise<string> {
    if (this.#credentials === undefined) return "";
    if ("token" in this.#credentials) return this.#credentials.token;
    const { user: name, password } = this.#credentials;
    const request = etcdserverpb.AuthenticateRequest.create({ name, password });
    this.#token ??= this.#cluster.call(Authenticate, request, options).then(({ token }) => token);
    try {
      return await this.#token;
    } catch (error) {
      this.#token = undefined;
      if ((error as Error).message === etcdErrors.AuthNotEnabled.message) return "";
      throw error;
    }
  }
}

/** @param file - holds the password @throws {Error} */
export async function loadCredentials(user: string, file: string): Promise<Credentials | undefined> {
  if ((user === "") !== (file === "")) {
    const [missing, given] = user === "" ? ["user", "password-file"] : ["password-file", "user"];
    throw new Error(`invalid ${missing} "": required when --${given} is set`);
  }
  if (user === "") return undefined;
  const bytes = await readFile(file).catch((cause: Error) => {
    throw new Error(`Cannot read ${file} (--password-file): ${cause.message}`, { cause });
  });
  return { user, password: decodePasswordFile(bytes, file) };
}

// /v2/auth: users, roles, enabling authentication, and permission checks.
import { isUtf8 } from "node:buffer";
import { decodeBase64, EtcdError, formatHexId, goJsonString } from "../../../../platform/base/index.ts";
import { V2Error } from "../../../../store/v2store/index.ts";
import { type HttpRequest, type HttpResponse, readBody } from "../../../../wire/http/index.ts";
import type { Member } from "../../../core/index.ts";
import {
  guestRole,
  isEmpty,
  mayUse,
  parseRole,
  parseUser,
  roleJson,
  rootRole,
  userJson,
  type V2Role,
  type V2User,
} from "./account-types.ts";
import { AccountError, V2Accounts } from "./accounts.ts";
import { jsonBytesMax } from "./limits.ts";
import { type Headers, jsonLine, keyError, messageResponse, rejectMethod } from "./responses.ts";

export const usersPath = "/v2/auth";

interface UsersDeps {
  readonly member: Pick<Member, "clusterId" | "v2">;
  /** `--client-cert-auth`: a client that does not log in is identified by its certificate. */
  readonly areCertificatesUsers: boolean;
}

interface KeyAccess {
  /** "" for a guest, and the certificate's CN while authentication is disabled. */
  readonly user: string;
  /** Checks the user's current permissions, but not its password. */
  isStillAllowed(): boolean;
}

export class V2Users {
  readonly #deps: UsersDeps;
  readonly #accounts: V2Accounts;

  constructor(deps: UsersDeps) {
    this.#deps = deps;
    this.#accounts = new V2Accounts(deps.member.v2);
  }

  // Permission checks

  /** @returns undefined if the client may not use the key */
  async authorizeKey(request: HttpRequest, key: string, isRecursive: boolean): Promise<KeyAccess | undefined> {
    const isAllowed = (user: V2User | "refused" | undefined): boolean => {
      if (user === "refused") return false;
      const roles = this.#rolesOf(user === undefined ? [guestRole.role] : (user.roles ?? []));
      const use = { key, isWrite: !isRead(request), isRecursive: isRecursive && user !== undefined };
      return roles.some((role) => mayUse(role, use));
    };
    const isEnabled = this.#accounts.areEnabled;
    const user = isEnabled ? await this.#userOf(request) : undefined;
    if (user === "refused" || (isEnabled && !isAllowed(user))) return undefined;
    const findUser = (): V2User | "refused" | undefined => {
      if (user !== undefined) return orNone(() => this.#accounts.user(user.user)) ?? "refused";
      // A password that was sent while authentication was disabled has not been checked.
      if ((request.headers.get("authorization") ?? "") !== "") return "refused";
      return this.#deps.areCertificatesUsers ? this.#namedBy(request) : undefined;
    };
    return {
      user: (isEnabled ? user?.user : request.peer.commonNames[0]) ?? "",
      isStillAllowed: () => !this.#accounts.peekEnabled() || isAllowed(findUser()),
    };
  }

  /** Whether a client may change members and users. Everybody may, while authentication is disabled. */
  async mayAdminister(request: HttpRequest): Promise<boolean> {
    if (!this.#accounts.areEnabled) return true;
    const user = await this.#userOf(request);
    if (user === "refused" || user === undefined) return false;
    return user.roles?.includes(rootRole.role) ?? false;
  }

  /** undefined for an anonymous client. */
  async #userOf(request: HttpRequest): Promise<V2User | "refused" | undefined> {
    const sent = request.headers.get("authorization") ?? "";
    if (sent === "") return this.#deps.areCertificatesUsers ? this.#namedBy(request) : undefined;
    const [, name, password] = /^([^:]*):(.*)$/s.exec(basicCredentials(sent)) ?? [];
    if (name === undefined || password === undefined) return "refused";
    const caller = { onCancel: (listener: () => void) => request.onGone(listener) };
    return (await this.#accounts.login(name, password, caller)) ?? "refused";
  }

  /** Returns the first existing user whose name is a CN in the client's certificate chain. */
  #namedBy({ peer }: HttpRequest): V2User | undefined {
    for (const name of peer.commonNames) {
      const user = name === undefined ? undefined : orNone(() => this.#accounts.user(name));
      if (user !== undefined) return user;
    }
    return undefined;
  }

  #rolesOf(names: readonly string[]): readonly V2Role[] {
    return names.flatMap((name) => orNone(() => this.#accounts.role(name)) ?? []);
  }

  // Requests

  /** @param path - the request's path, percent-decoded and normalized */
  async serve(request: HttpRequest, path: string): Promise<HttpResponse | undefined> {
    const [what, name, ...more] = path
      .slice(usersPath.length + 1)
      .replace(/\/$/, "")
      .split("/");
    if (what === "enable" && name === undefined) return this.#guarded(request, this.#serveSwitch);
    if (what !== "users" && what !== "roles") return undefined;
    if (name === undefined) {
      const list = what === "users" ? this.#listUsers : this.#listRoles;
      return this.#guarded(request, list, ["GET"]);
    }
    if (more.length > 0) return messageResponse(400, "Invalid path");
    const serve = what === "users" ? this.#serveUser : this.#serveRole;
    return this.#guarded(request, (headers) => serve(request, name, headers));
  }

  async #guarded(
    request: HttpRequest,
    work: (headers: Headers, request: HttpRequest) => HttpResponse | Promise<HttpResponse>,
    methods: readonly string[] = ["GET", "PUT", "DELETE"],
  ): Promise<HttpResponse> {
    const rejection = rejectMethod(request.method, ...methods);
    if (rejection !== undefined) return rejection;
    const isOpen = work === this.#serveSwitch && isRead(request);
    if (!isOpen && !(await this.mayAdminister(request))) {
      return messageResponse(401, "Insufficient credentials");
    }
    const headers = { "X-Etcd-Cluster-Id": formatHexId(this.#deps.member.clusterId) };
    try {
      return await work(headers, request);
    } catch (error) {
      if (error instanceof AccountError) {
        return messageResponse(error.httpStatus, error.message, headers);
      }
      if (error instanceof V2Error) return keyError(error, headers);
      if (error instanceof EtcdError) return messageResponse(500, "Internal Server Error", headers);
      throw error;
    }
  }

  readonly #serveSwitch = async (headers: Headers, { method }: HttpRequest) => {
    if (method === "GET") {
      return jsonLine(200, `{"enabled":${this.#accounts.areEnabled}}`, headers);
    }
    await (method === "PUT" ? this.#accounts.enable() : this.#accounts.disable());
    return done(headers);
  };

  readonly #listUsers = (headers: Headers): HttpResponse => {
    const users = this.#accounts.userNames().map((name) => this.#shown(this.#accounts.user(name)));
    return jsonLine(200, `{"users":${users.length === 0 ? "null" : `[${users}]`}}`, headers);
  };

  readonly #listRoles = (headers: Headers): HttpResponse => {
    const roles = this.#accounts.roleNames().map((name) => roleJson(this.#accounts.role(name)));
    return jsonLine(200, `{"roles":[${roles}]}`, headers);
  };

  /** The user's JSON with full roles, not only their names. */
  #shown({ user, roles }: V2User): string {
    const known = this.#rolesOf(roles ?? []).map(roleJson);
    const shown = known.length === 0 ? "" : `,"roles":[${known}]`;
    return `{"user":${goJsonString(user)}${shown}}`;
  }

  readonly #serveUser = async (request: HttpRequest, name: string, headers: Headers) => {
    if (request.method === "GET") {
      const user = this.#accounts.user(name);
      for (const role of user.roles ?? []) this.#accounts.role(role);
      return jsonLine(200, this.#shown(user), headers);
    }
    if (request.method === "DELETE") {
      await this.#accounts.deleteUser(name);
      return done(headers);
    }
    const requested = await bodyAs(request, parseUser);
    if (requested === undefined) return messageResponse(400, notJson, headers);
    if (requested.user !== name) {
      return messageResponse(400, "User JSON name does not match the name in the URL", headers);
    }
    if (hasBoth(requested)) {
      return messageResponse(400, "User JSON contains both roles and grant/revoke", headers);
    }
    const { user, isNew } = await this.#putUser(requested);
    return jsonLine(isNew ? 201 : 200, userJson({ ...user, password: "" }), headers);
  };

  async #putUser(requested: V2User): Promise<{ readonly user: V2User; readonly isNew: boolean }> {
    if (isChange(requested)) return { user: await this.#accounts.changeUser(requested), isNew: false };
    if (!requested.roles?.length) return this.#accounts.putUser(requested);
    return { user: await this.#accounts.createUser(requested), isNew: false };
  }

  readonly #serveRole = async (request: HttpRequest, name: string, headers: Headers) => {
    if (request.method === "GET") {
      return jsonLine(200, roleJson(this.#accounts.role(name)), headers);
    }
    if (request.method === "DELETE") {
      await this.#accounts.deleteRole(name);
      return done(headers);
    }
    const requested = await bodyAs(request, parseRole);
    if (requested === undefined) return messageResponse(400, notJson, headers);
    if (requested.role !== name) {
      return messageResponse(400, "Role JSON name does not match the name in the URL", headers);
    }
    if (isEmpty(requested.grant) && isEmpty(requested.revoke)) {
      await this.#accounts.createRole(requested);
      return jsonLine(201, roleJson(requested), headers);
    }
    if (!isEmpty(requested.permissions)) {
      const text = "Role JSON contains both permissions and grant/revoke";
      return messageResponse(400, text, headers);
    }
    return jsonLine(200, roleJson(await this.#accounts.changeRole(requested)), headers);
  };
}

const notJson = "Invalid JSON in request body.";

function isChange({ grant, revoke }: V2User): boolean {
  return Boolean(grant?.length || revoke?.length);
}

function hasBoth(user: V2User): boolean {
  return isChange(user) && Boolean(user.roles?.length);
}

function done(headers: Headers): HttpResponse {
  return { status: 200, headers: { ...headers, "Content-Type": "application/json" }, body: "" };
}

function isRead({ method }: HttpRequest): boolean {
  return method === "GET" || method === "HEAD";
}

/**
 * Decodes the `user:password` of Basic authentication. Returns "" if it is missing or is not UTF-8, because invalid
 * bytes must not match a password that contains U+FFFD.
 */
function basicCredentials(authorization: string): string {
  const [, encoded = ""] = /^basic (.*)$/i.exec(authorization) ?? [];
  const bytes = decodeBase64(encoded);
  return bytes !== undefined && isUtf8(bytes) ? bytes.toString() : "";
}

function orNone<Result>(read: () => Result): Result | undefined {
  try {
    return read();
  } catch (error) {
    if (error instanceof AccountError) return undefined;
    throw error;
  }
}

/** undefined if the body is not JSON of the expected form. */
async function bodyAs<Result>(request: HttpRequest, parse: (text: string) => Result): Promise<Result | undefined> {
  const text = await readBody(request, jsonBytesMax);
  try {
    return text === undefined ? undefined : parse(text.toString());
  } catch {
    return undefined;
  }
}

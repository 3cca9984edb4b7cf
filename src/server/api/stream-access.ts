import { EtcdError, etcdError } from "../../platform/base/index.ts";
import { anonymous, type Identity, type RequiredPermission } from "../../store/auth/index.ts";
import type { ServerCall } from "../../wire/grpc/index.ts";
import type { Member } from "../core/index.ts";
import { identify } from "./call-credentials.ts";

type Call = Pick<ServerCall, "metadata" | "peer" | "abort" | "onOver">;

/**
 * The permissions of a stream that delivers changes, or of a call that waits for a lock. Its token is checked only when
 * it asks for something. From then on the user's current permissions decide, so it outlives its token, but not its
 * access, nor the password behind that token.
 */
export class StreamAccess {
  readonly #member: Pick<Member, "users">;
  readonly #call: Call;
  /** The user, once the call's credentials have been accepted while authentication was enabled. */
  #user: { readonly name: string; readonly login: Identity; readonly identity: Identity } | undefined;

  constructor(member: Pick<Member, "users">, call: Call) {
    this.#member = member;
    this.#call = call;
  }

  get identity(): Identity {
    return this.#user?.identity ?? anonymous;
  }

  /** Checks a new request with the call's credentials. @throws {EtcdError} */
  admit(need: RequiredPermission): void {
    const { users } = this.#member;
    const identity = identify(this.#member, this.#call);
    users.check(identity, need);
    if (users.isAuthEnabled) this.accept(identity);
  }

  /** Takes the user from a request of this call that has succeeded. @throws {EtcdError} */
  accept(identity: Identity): void {
    if (identity === anonymous) return;
    this.#user ??= { name: identity.user, login: identity, identity: this.#member.users.withoutToken(identity) };
  }

  /**
   * Calls `review` after each change that may take a permission from the user, before any later entry is applied. An
   * exception aborts the call.
   */
  onChanges(review: () => void): void {
    const { users } = this.#member;
    const stop = users.onChanges((affects) => {
      if (!users.isAuthEnabled || (this.#user !== undefined && !affects(this.#user.name))) return;
      try {
        review();
      } catch (error) {
        this.#call.abort(error);
      }
    });
    this.#call.onOver(stop);
  }

  /**
   * Identifies the user of a stream that began while authentication was disabled, usually by its certificate.
   * @throws {EtcdError} if its client has to log in, also because the password has changed
   */
  requireUser(): void {
    if (this.#user === undefined) this.admit({ to: "enter" });
    else if (this.#member.users.hasOldPassword(this.#user.login)) throw etcdError("InvalidAuthToken");
  }

  /** Why the user no longer has a permission; undefined if it does. */
  findDenial(need: RequiredPermission): EtcdError | undefined {
    try {
      this.#member.users.check(this.identity, need);
      return undefined;
    } catch (error) {
      if (error instanceof EtcdError) return error;
      throw error;
    }
  }
}

import { type Cancellable, EtcdError, etcdError, type Logger, type Random } from "../../../platform/base/index.ts";
import { type RequestKind, requiredPermissions } from "../../../store/apply/index.ts";
import {
  type AuthListener,
  type AuthStore,
  anonymous,
  type Identity,
  parseSimpleToken,
  type RequiredPermission,
  validateAuthChange,
} from "../../../store/auth/index.ts";
import { hasV34Members, isVersionDecided } from "../../../store/membership/index.ts";
import { etcdserverpb } from "../../../wire/protobuf/index.ts";
import type { Proposer } from "../consensus/proposer.ts";
import type { ReadBarrier } from "../consensus/read-barrier.ts";
import type { Cluster } from "../membership/cluster.ts";
import type { OldestVersion } from "../membership/member-versions.ts";
import type { Credentials, Passwords } from "../options/credentials.ts";
import type { AppliedWait } from "../state-machine/applied-wait.ts";
import type { LiveState } from "../state-machine/live-state.ts";
import type { PasswordQueue } from "./password-queue.ts";

const { AuthUserAddRequest, AuthUserChangePasswordRequest, InternalAuthenticateRequest } = etcdserverpb;
const { AuthRoleGrantPermissionRequest, AuthRoleRevokePermissionRequest } = etcdserverpb;

/** The alphabet and length of a simple token's prefix are those of upstream etcd, and give about 91 random bits. */
const tokenLetters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ";
const tokenLettersCount = 16;

/** How long to wait for the log entry of a token that another member has just issued. */
const newTokenWaitMs = 1_000;
/** The maximum number of requests that wait for a new token's entry. Further clients have to authenticate again. */
const newTokenWaitsMax = 1_000;

/** The capacity of the cache of parsed simple tokens. A full cache is cleared completely. */
const parsedTokensMax = 10_000;

type SimpleToken = NonNullable<ReturnType<typeof parseSimpleToken>>;

/** The credentials that a caller presents. */
interface PresentedCredentials {
  readonly token: string | undefined;
  /** The CN of the caller's verified certificate, if there is one. */
  commonName(): string | undefined;
  /** The user in the certificate of a proxy that calls for a program on its host. */
  readonly hostUser?: string | undefined;
}

/** bcrypt ignores further bytes. */
const passwordBytesMax = 72;
/** A bcrypt hash begins with its version and cost, such as `$2a$10$`. */
const hashParameterBytes = 7;

type UserChanges = Pick<
  etcdserverpb.InternalRaftRequest,
  Exclude<Extract<RequestKind, `auth${string}`>, "authenticate">
>;

interface UserDeps {
  readonly state: Pick<LiveState, "auth" | "tokens" | "lessor" | "onAuthChanges">;
  readonly credentials: Omit<Credentials, "passwords">;
  readonly passwords: PasswordQueue;
  readonly proposer: Pick<Proposer, "request">;
  readonly barrier: Pick<ReadBarrier, "wait">;
  readonly appliedWait: Pick<AppliedWait, "reach">;
  readonly random: Random;
  readonly logger: Logger;
  readonly raft: { readonly appliedIndex: number };
  readonly cluster: Pick<Cluster, "version">;
  readonly oldestVersion: OldestVersion;
}

/** A user with a certificate or a simple token. Unlike a JWT, neither is tied to the auth revision of a login. */
class CurrentUser implements Identity {
  readonly #state: UserDeps["state"];
  readonly user: string;
  /** The random prefix of the simple token, if there is one. */
  readonly letters: string | undefined;
  readonly passwordHash: string | undefined;

  constructor(state: UserDeps["state"], user: string, letters?: string) {
    this.#state = state;
    this.user = user;
    this.letters = letters;
    this.passwordHash = letters === undefined ? undefined : state.auth.passwordHash(user);
  }

  /** @throws {EtcdError} InvalidAuthToken, if the token expired while its request waited */
  get revision(): number {
    if (this.letters !== undefined) known(this.#state.tokens.userOf(this.letters));
    return this.#state.auth.revision;
  }
}

/** The role root can be granted after the certificate was issued, even while a request waits, so each use checks. */
class HostUser implements Identity {
  readonly #state: UserDeps["state"];
  readonly #user: string;

  constructor(state: UserDeps["state"], user: string) {
    this.#state = state;
    this.#user = user;
    this.#rejectRoot();
  }

  get user(): string {
    this.#rejectRoot();
    return this.#user;
  }

  get revision(): number {
    this.#rejectRoot();
    return this.#state.auth.revision;
  }

  #rejectRoot(): void {
    if (this.#state.auth.isRoot(this.#user)) throw etcdError("PermissionDenied");
  }
}

/** Identifies callers, logs users in, and changes users and roles. Rejections are `EtcdError`s. */
export class MemberUsers {
  readonly #deps: UserDeps;
  /**
   * Cache keyed by simple tokens that were valid once. It saves parsing them; each use still checks that they are
   * valid.
   */
  readonly #owners = new Map<string, CurrentUser>();
  #newTokenWaits = 0;

  constructor(deps: UserDeps) {
    this.#deps = deps;
  }

  /** Whether authentication is enabled. */
  get isAuthEnabled(): boolean {
    return this.#deps.state.auth.isEnabled;
  }

  /** Identifies a caller while authentication is enabled. @throws {EtcdError} InvalidAuthToken, PermissionDenied */
  identify({ token, commonName, hostUser }: PresentedCredentials): Identity {
    if (token !== undefined) return this.#ownerOf(token);
    if (!this.#deps.credentials.areCertificatesUsers) return anonymous;
    if (hostUser !== undefined) return new HostUser(this.#deps.state, hostUser);
    const name = commonName();
    return name === undefined ? anonymous : new CurrentUser(this.#deps.state, name);
  }

  /** The same user, for a stream that outlives its token. The result always has the user's current permissions. */
  withoutToken(identity: Identity): Identity {
    return identity instanceof HostUser ? identity : new CurrentUser(this.#deps.state, identity.user);
  }

  /** Whether the identity comes from a token whose user now has another password. A deleted user has no permissions. */
  hasOldPassword({ user, passwordHash }: Identity): boolean {
    if (passwordHash === undefined) return false;
    const { auth } = this.#deps.state;
    return auth.hasNoPassword(user) || (auth.passwordHash(user) ?? passwordHash) !== passwordHash;
  }

  /** The identity with which the member removes what a caller has left behind, whatever that caller may do by now. */
  get itself(): Identity {
    return this.isAuthEnabled ? this.withoutToken(this.#deps.state.auth.itself) : anonymous;
  }

  /** See `LiveState.onAuthChanges`. */
  onChanges(listener: AuthListener): () => void {
    return this.#deps.state.onAuthChanges(listener);
  }

  /**
   * Waits for the log entry of a token that another member has just issued.
   * @returns undefined if there is nothing to wait for
   */
  whenKnown(token: string | undefined): Promise<void> | undefined {
    const { credentials, raft } = this.#deps;
    if (token === undefined || credentials.tokens !== "simple") return undefined;
    if (this.#owners.has(token)) return undefined;
    const parsed = parseSimpleToken(token);
    if (parsed === undefined || parsed.index < raft.appliedIndex) return undefined;
    if (this.#newTokenWaits === newTokenWaitsMax) return undefined;
    return this.#expect(parsed);
  }

  /** Waits for the entry that creates a token. It has the token's index or the next one: see `authenticate`. */
  async #expect({ letters, index }: SimpleToken): Promise<void> {
    const { state, appliedWait } = this.#deps;
    this.#newTokenWaits++;
    try {
      for (const last of [index, index + 1]) {
        const isReached = await appliedWait.reach(last, newTokenWaitMs);
        if (!isReached || state.tokens.userOf(letters) !== undefined) return;
      }
    } finally {
      this.#newTokenWaits--;
    }
  }

  /**
   * Returns the plaintext password to log next to the hash. Members of 3.4 read only this field, and would treat an
   * empty field as an empty password. If no 3.4 member is known but one may still start, the field gets random text.
   * Such a member then rejects logins, and the real password is not exposed in the log.
   */
  async #plaintextPassword(password: string, hashedPassword: string): Promise<string> {
    const { cluster, oldestVersion } = this.#deps;
    if (hashedPassword === "") return "";
    if (hasV34Members(await oldestVersion())) return password;
    return isVersionDecided(cluster.version) ? "" : this.#randomLetters();
  }

  /**
   * Checks a permission if authentication is enabled.
   * @throws {EtcdError} if the permission is missing
   */
  check(identity: Identity, need: RequiredPermission): void {
    this.#deps.state.auth.check(identity, need);
  }

  #ownerOf(token: string): Identity {
    const { credentials, state } = this.#deps;
    if (credentials.tokens === "none") throw etcdError("InvalidAuthToken");
    if (credentials.tokens !== "simple") {
      const { user, revision } = known(credentials.tokens.verify(token));
      return { user, revision, expiresWithRevision: true, passwordHash: state.auth.passwordHash(user) };
    }
    const seen = this.#owners.get(token);
    const letters = seen?.letters ?? parseSimpleToken(token)?.letters ?? "";
    const user = known(state.tokens.userOf(letters));
    if (seen?.user === user) return seen;
    if (this.#owners.size === parsedTokensMax) this.#owners.clear();
    const owner = new CurrentUser(state, user, letters);
    this.#owners.set(token, owner);
    return owner;
  }

  /** Checks a user's password and returns a token. */
  async authenticate(name: string, password: string, caller?: Cancellable): Promise<string> {
    const { state, credentials, passwords, proposer, barrier, cluster } = this.#deps;
    await barrier.wait();
    for (;;) {
      const { auth } = state;
      if (!auth.isEnabled) throw etcdError("AuthNotEnabled");
      if (auth.hasNoPassword(name)) throw etcdError("NoPasswordUser");
      const { revision } = auth;
      const hash = auth.passwordHash(name);
      if (!(await passwords.matches(password, hash, caller))) {
        this.#deps.logger.warn("invalid authentication was requested", { user: name });
        throw etcdError("AuthFailed");
      }
      const simpleToken = credentials.tokens === "simple" ? this.#randomLetters() : "";
      const authenticate = InternalAuthenticateRequest.create({ name, simpleToken });
      const index = await proposer.request({ authenticate });
      // The password may have changed meanwhile.
      if (revision !== state.auth.revision) continue;
      if (credentials.tokens === "simple") {
        // Members of 3.4 expect the index of the token's entry as the suffix. Later versions expect the preceding
        // index.
        return `${simpleToken}.${hasV34Members(cluster.version) ? index : index - 1}`;
      }
      return credentials.tokens === "none" ? "" : credentials.tokens.sign({ user: name, revision });
    }
  }

  #randomLetters(): string {
    const { random } = this.#deps;
    const letters = Array.from({ length: tokenLettersCount }, () => tokenLetters[random.below(tokenLetters.length)]);
    return letters.join("");
  }

  async add(request: etcdserverpb.AuthUserAddRequest, identity: Identity): Promise<void> {
    await this.confirm(identity, { authUserAdd: request });
    const isWanted = !request.options?.noPassword;
    const hashedPassword = isWanted ? await this.#hash(request.password) : "";
    const password = await this.#plaintextPassword(request.password, hashedPassword);
    const authUserAdd = AuthUserAddRequest.create({ ...request, password, hashedPassword });
    await this.change({ authUserAdd }, identity);
  }

  async changePassword(request: etcdserverpb.AuthUserChangePasswordRequest, identity: Identity): Promise<void> {
    await this.confirm(identity, { authUserChangePassword: request });
    const { name, password: given } = request;
    const hashedPassword = given === "" ? request.hashedPassword : await this.#rehash(name, given);
    const password = await this.#plaintextPassword(given, hashedPassword);
    // Members apply the entry as upstream does, which ignores the password of such a user.
    await this.#deps.barrier.wait();
    if (hashedPassword !== "" && this.#deps.state.auth.hasNoPassword(name)) throw etcdError("PasswordNotAllowed");
    const authUserChangePassword = AuthUserChangePasswordRequest.create({ name, password, hashedPassword });
    await this.change({ authUserChangePassword }, identity);
  }

  /** Grants a permission, and removes a wider one for the same range that the grant has not replaced. */
  async grantPermission(request: etcdserverpb.AuthRoleGrantPermissionRequest, identity: Identity): Promise<void> {
    const { state, proposer } = this.#deps;
    const { name } = request;
    await this.change({ authRoleGrantPermission: request }, identity);
    // The caller is not checked again here, because its own grant has made a JWT expire.
    for (const { kind, perm } of state.auth.planLowering(name, request.perm!)) {
      const { key, rangeEnd } = perm;
      const fields =
        kind === "grant"
          ? { authRoleGrantPermission: AuthRoleGrantPermissionRequest.create({ name, perm }) }
          : { authRoleRevokePermission: AuthRoleRevokePermissionRequest.create({ role: name, key, rangeEnd }) };
      await proposer.request(fields, identity).catch((error: unknown) => {
        // A concurrent request has revoked it.
        if (!(error instanceof EtcdError && error.kind === "PermissionNotGranted")) throw error;
      });
    }
  }

  /** A new hash ends the user's streams. So the same password keeps its hash, unless the cost has changed. */
  async #rehash(name: string, password: string): Promise<string> {
    const { state, barrier, passwords } = this.#deps;
    const fresh = await this.#hash(password);
    await barrier.wait();
    const current = state.auth.passwordHash(name);
    const parameters = Buffer.from(fresh, "base64").toString("latin1", 0, hashParameterBytes);
    if (!current?.startsWith(parameters) || !(await passwords.matches(password, current))) return fresh;
    return Buffer.from(current, "latin1").toString("base64");
  }

  #hash(password: string): Promise<string> {
    if (Buffer.byteLength(password) > passwordBytesMax) throw etcdError("PasswordTooLong");
    return hashForStore(this.#deps.passwords, password);
  }

  /**
   * Checks permissions before costly work or a proposal, because older upstream members check less when they apply it.
   * This member may be behind, so it catches up with the leader before it rejects.
   * @throws {EtcdError} why it is rejected
   */
  confirm(identity: Identity, fields: Partial<etcdserverpb.InternalRaftRequest>): void | Promise<void> {
    const { state, barrier } = this.#deps;
    const isRejected = (need: RequiredPermission): boolean => state.auth.findRejection(identity, need) !== undefined;
    if (!state.auth.isEnabled || !requiredPermissions(fields, state.lessor).some(isRejected)) return;
    return Promise.resolve(barrier.wait()).then(() => {
      for (const need of requiredPermissions(fields, state.lessor)) state.auth.check(identity, need);
    });
  }

  /** Authorizes, validates and proposes a change of users, roles or the authentication state. */
  async change(fields: Partial<UserChanges>, identity: Identity): Promise<void> {
    // Applying the entry does not reject an expired JWT, and this member may not have applied the change that made it
    // expire.
    if (identity.expiresWithRevision) await this.#deps.barrier.wait();
    await this.confirm(identity, fields);
    const errorKind = validateAuthChange(fields);
    if (errorKind !== undefined) throw etcdError(errorKind);
    await this.#deps.proposer.request(fields, identity);
  }

  /** Whether authentication is enabled, and its revision. Needs no token, but an invalid one is rejected. */
  async status(_identity: Identity): Promise<Pick<AuthStore, "isEnabled" | "revision">> {
    await this.#deps.barrier.wait();
    return this.#deps.state.auth;
  }

  /** A linearizable read of users and roles, if the caller has the permission `need`. */
  async readAuthorized<Response>(
    identity: Identity,
    need: RequiredPermission,
    read: (auth: AuthStore) => Response,
  ): Promise<Response> {
    const { state, barrier } = this.#deps;
    await barrier.wait();
    state.auth.check(identity, need);
    return read(state.auth);
  }
}

/** A password hash as it appears in log entries: Base64. */
export async function hashForStore(passwords: Passwords, password: string): Promise<string> {
  return Buffer.from(await passwords.hash(password), "latin1").toString("base64");
}

/** @throws {EtcdError} InvalidAuthToken */
function known<Owner>(owner: Owner | undefined): Owner {
  if (owner === undefined) throw etcdError("InvalidAuthToken");
  return owner;
}

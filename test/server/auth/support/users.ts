// Users of a server under test, and its responses to them.
import { authpb, etcdserverpb, type MethodDescriptor, services } from "../../../../src/wire/protobuf/index.ts";
import { type CallOptions, type CallOutcome, EtcdClient } from "../../../support/etcd-client.ts";

const Auth = services["etcdserverpb.Auth"];
const { Permission, PermissionType, UserAddOptions } = authpb;
const {
  AuthenticateRequest,
  AuthEnableRequest,
  AuthRoleAddRequest,
  AuthRoleGrantPermissionRequest,
  AuthUserAddRequest,
  AuthUserGrantRoleRequest,
} = etcdserverpb;

/** `[b, d)` in etcd's notation: without an end, it is the key alone; `\0` means everything from the key on. */
export interface Span {
  readonly key: string;
  readonly end?: string;
}

type PermissionKind = keyof typeof PermissionType;

export interface Grant extends Span {
  readonly kind: PermissionKind;
}

/** "allowed", or the code and the text of the error. */
export type Verdict = string;

export function toVerdict(outcome: CallOutcome<unknown>): Verdict {
  if (outcome.kind === "answered") return "allowed";
  return `${outcome.error.code} ${outcome.error.details}`;
}

export const buffers = ({ key, end = "" }: Span) => ({ key: Buffer.from(key), rangeEnd: Buffer.from(end) });

/** A server as seen by one user. */
export class UserClient {
  readonly client: EtcdClient;
  readonly options: CallOptions;

  constructor(client: EtcdClient, token?: string) {
    this.client = client;
    this.options = token === undefined ? {} : { metadata: { token } };
  }

  /** @throws {Error} if the server rejects the request */
  request<Request, Response>(method: MethodDescriptor<Request, Response>, request: Request) {
    return this.client.request(method, request, this.options);
  }

  async try<Request, Response>(method: MethodDescriptor<Request, Response>, request: Request) {
    return toVerdict(await this.client.call(method, request, this.options));
  }

  /** The first response on a stream. */
  async exchange<Request, Response>(method: MethodDescriptor<Request, Response>, request: Request) {
    return this.client.exchange(method, request, this.options);
  }
}

/** Users with their permissions. Passwords equal the names. */
export type Users = Readonly<Record<string, readonly Grant[]>>;

/** Creates each user with his own role. */
export async function addUsers(admin: UserClient, users: Users): Promise<void> {
  await Promise.all(
    Object.entries(users).map(async ([name, grants]) => {
      const options = UserAddOptions.create();
      await admin.request(Auth.UserAdd, AuthUserAddRequest.create({ name, password: name, options }));
      await admin.request(Auth.RoleAdd, AuthRoleAddRequest.create({ name }));
      for (const { kind, ...span } of grants) {
        const perm = Permission.create({ permType: PermissionType[kind], ...buffers(span) });
        const request = AuthRoleGrantPermissionRequest.create({ name, perm });
        await admin.request(Auth.RoleGrantPermission, request);
      }
      await admin.request(Auth.UserGrantRole, AuthUserGrantRoleRequest.create({ user: name, role: name }));
    }),
  );
}

export async function logIn(client: EtcdClient, name: string, password = name): Promise<UserClient> {
  const request = AuthenticateRequest.create({ name, password });
  return new UserClient(client, (await client.request(Auth.Authenticate, request)).token);
}

/** Creates the users and root, enables authentication, and logs all of them in. */
export async function startUsers(endpoint: string, users: Users) {
  const client = new EtcdClient(endpoint);
  const nobody = new UserClient(client);
  await addUsers(nobody, { ...users, root: [] });
  await nobody.request(Auth.AuthEnable, AuthEnableRequest.create());
  const names = ["root", ...Object.keys(users)];
  const clients = await Promise.all(names.map((name) => logIn(client, name)));
  const known = new Map(names.map((name, place) => [name, clients[place]!]));
  return { client, nobody, as: (name: string): UserClient => known.get(name)! };
}

// Random programs of users, roles and permissions from a seed, and the servers' responses to them.
import { SeededRandom } from "../../../../src/platform/base/testing/seeded-random.ts";
import { authpb, etcdserverpb, type MethodDescriptor, services } from "../../../../src/wire/protobuf/index.ts";
import type { CallOutcome, EtcdClient } from "../../../support/etcd-client.ts";
import { plainOf } from "../../../support/plain-message.ts";

const Auth = services["etcdserverpb.Auth"];
const KV = services["etcdserverpb.KV"];
const { Permission, PermissionType, UserAddOptions } = authpb;
const {
  AuthDisableRequest,
  AuthEnableRequest,
  AuthenticateRequest,
  AuthRoleAddRequest,
  AuthRoleDeleteRequest,
  AuthRoleGetRequest,
  AuthRoleGrantPermissionRequest,
  AuthRoleListRequest,
  AuthRoleRevokePermissionRequest,
  AuthUserAddRequest,
  AuthUserChangePasswordRequest,
  AuthUserDeleteRequest,
  AuthUserGetRequest,
  AuthUserGrantRoleRequest,
  AuthUserListRequest,
  AuthUserRevokeRoleRequest,
  Compare,
  DeleteRangeRequest,
  PutRequest,
  RangeRequest,
  RequestOp,
  TxnRequest,
} = etcdserverpb;

/** One request and its sender: a user with his latest token, or nobody. */
export interface Step {
  readonly as: string;
  readonly method: MethodDescriptor;
  readonly request: unknown;
}

const permissionKinds = [PermissionType.READ, PermissionType.WRITE, PermissionType.READWRITE];
const userNames = ["root", "ann", "bob", "eve"];
const roleNames = ["root", "r1", "r2", "r3"];
/** The role root may do everything, but 3.5 also shows what it was granted. */
const storedRoles = ["r1", "r2", "r3"];
const keys = ["a", "b", "b\0", "c", "d"];

function step<Request, Response>(as: string, method: MethodDescriptor<Request, Response>, request: Request): Step {
  return { as, method: method as MethodDescriptor, request };
}

const loginStep = (name: string, password = "1") =>
  step("", Auth.Authenticate, AuthenticateRequest.create({ name, password }));

/** What is needed to enable authentication, and some users, so that most of what follows has a meaning. */
const beginning: readonly Step[] = [
  ...["root", "ann", "bob"].map((name) => step("", Auth.UserAdd, AuthUserAddRequest.create({ name, password: "1" }))),
  ...["r1", "r2"].map((name) => step("", Auth.RoleAdd, AuthRoleAddRequest.create({ name }))),
  ...(
    [
      ["root", "root"],
      ["ann", "r1"],
      ["bob", "r2"],
    ] as const
  ).map(([user, role]) => step("", Auth.UserGrantRole, AuthUserGrantRoleRequest.create({ user, role }))),
  step("", Auth.AuthEnable, AuthEnableRequest.create()),
  ...["root", "ann", "bob"].map((name) => loginStep(name)),
];

/**
 * Queries for the final state. When they are repeated, their number makes sure that each of three members gets all of
 * them.
 */
const ending: readonly Step[] = [
  ...["1", "2"].map((password) => loginStep("root", password)),
  ...userNames.map((name) => step("root", Auth.UserGet, AuthUserGetRequest.create({ name }))),
  ...storedRoles.map((role) => step("root", Auth.RoleGet, AuthRoleGetRequest.create({ role }))),
  step("root", KV.Range, RangeRequest.create({ key: Buffer.from("\0"), rangeEnd: Buffer.from("\0") })),
];

/** A list, as the next steps do not depend on the responses. */
export function drawProgram(seed: number, length: number): readonly Step[] {
  const random = new SeededRandom(seed);
  const pick = <Value>(values: readonly Value[]): Value => values[random.below(values.length)]!;
  /** Never ends before it begins: whether upstream permits that depends on the shape of its tree of permissions. */
  const span = () => {
    const [key, end] = [pick(keys), pick(["", "", "c", "d", "e", "\0"])];
    return { key: Buffer.from(key), rangeEnd: Buffer.from(end > "\0" && end < key ? key : end) };
  };
  /** Not for an empty range, which 3.4 grants and later versions reject. */
  const perm = (): authpb.Permission => {
    const drawn = span();
    const isEmpty = drawn.rangeEnd.length > 0 && Buffer.compare(drawn.key, drawn.rangeEnd) >= 0;
    const rangeEnd = isEmpty ? Buffer.from("\0") : drawn.rangeEnd;
    return Permission.create({ permType: pick(permissionKinds), key: drawn.key, rangeEnd });
  };
  const admin = () => pick(["root", "root", "root", "root", "root", "ann", ""]);
  const client = () => pick(["ann", "ann", "bob", "bob", "eve", "root", ""]);
  const name = () => pick(userNames);
  const role = () => pick(roleNames);
  const password = () => pick(["1", "1", "2"]);
  const put = () => PutRequest.create({ key: span().key, prevKv: random.below(4) === 0 });
  const granted: { readonly name: string; readonly perm: authpb.Permission }[] = [];
  /** Lowers no permission that may share its key with another: upstream would keep the wider one. */
  const grant = () => {
    const [name, drawn] = [role(), perm()];
    const earlier = granted.filter((one) => one.name === name && one.perm.key.equals(drawn.key)).map((one) => one.perm);
    const same = earlier.filter(({ rangeEnd }) => rangeEnd.equals(drawn.rangeEnd));
    const mayLower = same.length < earlier.length && same.some(({ permType }) => permType !== drawn.permType);
    granted.push({ name, perm: mayLower ? { ...drawn, permType: PermissionType.READWRITE } : drawn });
    return granted.at(-1)!;
  };
  const change: readonly (() => Step)[] = [
    () => {
      const user = name();
      const options = UserAddOptions.create({ noPassword: user === "eve" && random.below(2) === 0 });
      const request = { name: user, password: password(), options };
      return step(admin(), Auth.UserAdd, AuthUserAddRequest.create(request));
    },
    () => step(admin(), Auth.UserDelete, AuthUserDeleteRequest.create({ name: pick(["eve", name()]) })),
    () => {
      // Eve may have no password. Upstream then ignores a new one, and the appliance rejects it.
      const request = AuthUserChangePasswordRequest.create({
        name: pick(["root", "ann", "bob"]),
        password: password(),
      });
      return step(admin(), Auth.UserChangePassword, request);
    },
    () => {
      const request = AuthUserGrantRoleRequest.create({ user: name(), role: role() });
      return step(admin(), Auth.UserGrantRole, request);
    },
    () => {
      const request = AuthUserRevokeRoleRequest.create({ name: name(), role: role() });
      return step(admin(), Auth.UserRevokeRole, request);
    },
    () => step(admin(), Auth.RoleAdd, AuthRoleAddRequest.create({ name: role() })),
    () => step(admin(), Auth.RoleDelete, AuthRoleDeleteRequest.create({ role: pick(["r3", role()]) })),
    ...Array<() => Step>(4).fill(() => {
      const request = AuthRoleGrantPermissionRequest.create(grant());
      return step(admin(), Auth.RoleGrantPermission, request);
    }),
    () => {
      const request = AuthRoleRevokePermissionRequest.create({ role: role(), ...span() });
      return step(admin(), Auth.RoleRevokePermission, request);
    },
    () =>
      random.below(3) === 0
        ? step(admin(), Auth.AuthDisable, AuthDisableRequest.create())
        : step(admin(), Auth.AuthEnable, AuthEnableRequest.create()),
  ];
  const query: readonly (() => Step)[] = [
    () => step(client(), Auth.UserGet, AuthUserGetRequest.create({ name: name() })),
    () => step(client(), Auth.RoleGet, AuthRoleGetRequest.create({ role: pick(storedRoles) })),
    () => step(admin(), Auth.UserList, AuthUserListRequest.create()),
    () => step(admin(), Auth.RoleList, AuthRoleListRequest.create()),
  ];
  const data: readonly (() => Step)[] = [
    () => step(client(), KV.Put, put()),
    () => step(client(), KV.Range, RangeRequest.create(span())),
    () => step(client(), KV.DeleteRange, DeleteRangeRequest.create(span())),
    () => {
      const success = [
        RequestOp.create({ requestPut: PutRequest.create({ key: span().key }) }),
        RequestOp.create({ requestRange: RangeRequest.create(span()) }),
      ];
      const compare = [Compare.create(span())];
      return step(client(), KV.Txn, TxnRequest.create({ compare, success }));
    },
  ];
  const entry = (): Step => loginStep(name(), password());
  const kinds = [change, change, query, data, data, data, [entry], [entry]];
  const drawn = Array.from({ length }, () => pick(pick(kinds))());
  return [...beginning, ...drawn, ...ending, ...ending, ...ending];
}

/** Runs steps one after another, each on the next of these clients of one cluster. */
export class ProgramRun {
  readonly #clients: readonly EtcdClient[];
  readonly #tokens = new Map<string, string>();
  #steps = 0;

  constructor(clients: readonly EtcdClient[]) {
    this.#clients = clients;
  }

  /** The response without the server's own values, or the error. */
  async take({ as, method, request }: Step): Promise<unknown> {
    for (;;) {
      const client = this.#clients[this.#steps++ % this.#clients.length]!;
      if (this.#clients.length > 1) await catchUp(client);
      const token = this.#tokens.get(as);
      const options = token === undefined ? {} : { metadata: { token } };
      const outcome: CallOutcome<unknown> = await client.call(method, request, options);
      if (outcome.kind === "failed") {
        const { code, details } = outcome.error;
        // Not every member knows a recent change yet: upstream clients retry, too.
        if (details === "etcdserver: revision of auth store is old") continue;
        if (details === "etcdserver: user name is empty" && token !== undefined) continue;
        return `${code} ${details}`;
      }
      // While authentication is disabled, 3.4 rejects invalid tokens.
      if (method === (Auth.AuthDisable as MethodDescriptor)) this.#tokens.clear();
      const { header: _, token: given, ...response } = plainOf(method.response, outcome.response);
      if (Array.isArray(response.perm)) return { ...response, perm: inAnyOrder(response.perm) };
      if (typeof given !== "string") return response;
      this.#tokens.set((request as etcdserverpb.AuthenticateRequest).name, given);
      return "a token";
    }
  }
}

/** Upstream sorts permissions by key, and from the 13th on Go leaves equal ones in any order. */
function inAnyOrder(permissions: readonly unknown[]): string[] {
  return permissions.map((permission) => JSON.stringify(permission)).sort();
}

/**
 * Waits until the member has applied everything acknowledged so far. Until then it accepts tokens that a password
 * change has invalidated. A linearizable read waits before its user is checked.
 */
async function catchUp(client: EtcdClient): Promise<void> {
  await client.call(KV.Range, RangeRequest.create({ key: Buffer.from("a") }));
}

export function describeStep({ as, method, request }: Step): string {
  return `${as || "nobody"}: ${method.name} ${JSON.stringify(plainOf(method.request, request))}`;
}

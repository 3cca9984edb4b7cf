import assert from "node:assert/strict";
import { test } from "node:test";
import { etcdserverpb } from "../../../wire/protobuf/index.ts";
import { openLive } from "../testing/random-state.ts";
import { MemberUsers } from "./member-users.ts";

const { AuthUserAddRequest, AuthUserChangePasswordRequest } = etcdserverpb;
type Deps = ConstructorParameters<typeof MemberUsers>[0];

/** Ann has logged in with the password "old". As with bcrypt, each hash has a cost and a new salt. */
async function logIn() {
  const { live } = await openLive();
  const hashing = { cost: 10, salt: 0 };
  const users = new MemberUsers({
    state: live,
    credentials: { tokens: "simple", areCertificatesUsers: true },
    passwords: {
      hash: async (password: string) => `$2a$${hashing.cost}$${++hashing.salt}.${password}`,
      matches: async (password: string, hash: string) => hash.endsWith(`.${password}`),
    },
    barrier: { wait: () => undefined },
    proposer: {
      request: async ({ authUserChangePassword }: etcdserverpb.InternalRaftRequest) =>
        live.auth.changePassword(authUserChangePassword!),
    },
    cluster: { version: "3.7.0" },
    oldestVersion: async () => "3.7.0",
  } as unknown as Deps);
  live.auth.addUser(AuthUserAddRequest.create({ name: "ann", hashedPassword: btoa("$2a$10$0.old") }));
  live.tokens.admit("ann", "letters");
  const identities = [
    users.identify({ token: "letters.1", commonName: () => "ann" }),
    users.identify({ token: undefined, commonName: () => "ann" }),
    users.identify({ token: undefined, commonName: () => undefined, hostUser: "ann" }),
  ];
  const setPassword = async (password: string): Promise<boolean[]> => {
    await users.changePassword(AuthUserChangePasswordRequest.create({ name: "ann", password }), users.itself);
    return identities.map((identity) => users.hasOldPassword(identity));
  };
  return { auth: live.auth, hashing, setPassword };
}

test("a new password concerns the holder of a token, but not that of a certificate or a host user", async () => {
  const { setPassword } = await logIn();
  assert.deepEqual(await setPassword("old"), [false, false, false]);
  assert.deepEqual(await setPassword("new"), [true, false, false]);
});

test("the same password is hashed again once the cost has changed", async () => {
  const { auth, hashing, setPassword } = await logIn();
  hashing.cost = 12;
  await setPassword("old");
  assert.equal(auth.passwordHash("ann"), "$2a$12$1.old");
});

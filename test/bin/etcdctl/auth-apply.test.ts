import assert from "node:assert/strict";
import { test } from "node:test";
import { planAuth } from "../../../src/admin/auth/apply-auth.ts";
import { parseAuthFile } from "../../../src/admin/auth/auth-file.ts";
import type { Call } from "../../../src/admin/auth/steps.ts";
import { runTask } from "../../../src/admin/cluster/steps.ts";
import { runEtcdctl } from "../../../src/bin/etcdctl/commands.ts";
import { fakeIo } from "../../../src/platform/cli/testing/fake-io.ts";
import { EtcdClient } from "../../support/etcd-client.ts";
import { TestServer } from "../../support/server.ts";

function etcdctlAt(server: TestServer) {
  return async (command: string, stdin = "") => {
    const io = fakeIo({ stdin });
    const flags = ["--endpoints", server.endpoint, "--dial-timeout=60s", "--command-timeout=60s"];
    if ((await runEtcdctl([...flags, ...command.split(" ")], io)) !== 0) throw new Error(io.stderrText);
    return io.stdoutText;
  };
}

test("auth apply leaves an administrator who can log in", async (t) => {
  const server = await TestServer.start("appliance");
  t.after(() => server.stop());
  const ctl = etcdctlAt(server);
  const apply = (users: string, login?: string) =>
    ctl(`auth apply - --yes${login ? ` --user ${login}` : ""}`, `users: { ${users} }`);
  for (const name of ["root", "ann"]) await ctl(`user add ${name} --no-password`);

  await t.test("authentication stays disabled if nobody could log in", async () => {
    for (const login of [undefined, "root:guess"]) {
      await assert.rejects(apply("root: {}", login), /Rolled back.*an administrator can log in/s);
    }
    assert.equal(await ctl("user list"), "ann\nroot\n");
  });

  await t.test("the only administrator with a password cannot resign", async () => {
    await apply("root: {}, bob: { password: two, roles: [root] }");
    await assert.rejects(apply("bob: absent", "bob:two"), /bob would be no administrator/);
    await ctl("auth disable --user bob:two");
    await ctl("user delete bob");
  });

  await t.test("users who were created without a password get one", async () => {
    const users = "root: { password: one }, ann: { password: two, roles: [root] }";
    assert.match(await apply(users), /log in as an administrator.*\nDone/);
    for (const login of ["root:one", "ann:two"]) assert.match(await apply(users, login), /^Nothing to do/);
  });

  await t.test("the caller may change its password, and resign if root has one", async () => {
    await apply("ann: { password: three, roles: [root] }", "ann:two");
    await apply("ann: { keepPassword: true }", "ann:three");
    await assert.rejects(ctl("user list --user ann:three"), /permission denied/);
  });

  await t.test("the caller may change its password and resign at once", async () => {
    await apply("ann: { keepPassword: true, roles: [root] }", "root:one");
    await apply("root: { password: one }, ann: { password: four }", "ann:three");
    await assert.rejects(ctl("user list --user ann:four"), /permission denied/);
  });

  await t.test("root's password may have been set separately", async () => {
    await ctl("auth disable --user root:one");
    await assert.rejects(apply("root: {}", "root:guess"), /Rolled back/);
    await apply("root: { keepPassword: true }");
    await assert.rejects(ctl("user list"), /user name is empty/);
  });

  await t.test("the temporary administrator does not stay, even after an interruption", async () => {
    await ctl("auth disable --user root:one");
    await ctl("user add auth-apply-rescue:lost");
    await apply("root: { keepPassword: true }", "root:one");
    assert.equal(await ctl("user list --user root:one"), "ann\nroot\n");
  });

  await t.test("a password that is removed from the file does not stay valid unnoticed", async () => {
    const [users, unlisted] = ["root: { password: one }, ann: { roles: [root] }", /does not list is valid for ann:/];
    await assert.rejects(apply(users, "root:one"), unlisted);
    await assert.rejects(ctl("user list --user ann:four"), /permission denied/);
    await ctl("auth disable --user root:one");
    await assert.rejects(apply(users), unlisted);
    await ctl("user delete ann --user root:one");
    await apply(users, "root:one");
    assert.match(await apply(users, "root:one"), /^Nothing to do/);
    await assert.rejects(ctl("user list --user ann:four"), /authentication failed/);
  });
});

test("changes of permissions and passwords take effect, or fail", async (t) => {
  const server = await TestServer.start("appliance", ["--bcrypt-cost=4"]);
  t.after(() => server.stop());
  const ctl = etcdctlAt(server);
  const file = (access: string) => `
    roles: { app: [{ access: read, key: a/ }, { access: ${access}, prefix: a/ }] }
    users: { root: { password: one }, ann: { password: two, roles: [app] }, bob: {} }`;
  const admin = (command: string, stdin?: string) => ctl(`${command} --user root:one`, stdin);
  const readOnly = "Role app\nKV Read:\n\ta/\n\t[a/, a0) (prefix a/)\nKV Write:\n";

  await t.test("auth apply fails if the result differs from the file", async () => {
    const client = new EtcdClient(server.endpoint);
    t.after(() => client.close());
    const call: Call = (method, request) => client.request(method, request);
    const options = { call, callAs: () => call, ownUser: undefined, hasClientCertificate: false };
    const task = await planAuth(parseAuthFile(file("readwrite")), options);
    const meddle = { text: "meddle", run: () => ctl("role grant-permission app write other") };
    const steps = task.steps.toSpliced(1, 0, meddle);
    await assert.rejects(runTask({ ...task, steps }, { info() {}, warn() {} }), /differ.*revoke write on "other"/);
  });

  await t.test("auth apply lowers a permission that shares its key with another", async () => {
    await admin("auth apply - --yes", file("readwrite"));
    await ctl("put a/k 1 --user ann:two");
    await admin("auth apply - --yes", file("read"));
    assert.equal(await admin("role get app"), readOnly);
    assert.match(await admin("auth apply - --yes", file("read")), /^Nothing to do/);
  });

  await t.test("so does role grant-permission", async () => {
    await admin("role grant-permission app readwrite a/ --prefix");
    await ctl("put a/k 1 --user ann:two");
    await admin("role grant-permission app read a/ --prefix");
    assert.equal(await admin("role get app"), readOnly);
    await assert.rejects(ctl("put a/k 1 --user ann:two"), /permission denied/);
  });

  await t.test("user passwd fails unless the user can then log in", async () => {
    await assert.rejects(admin("user passwd bob --interactive=false", "new"), /created without a password/);
    await assert.rejects(admin("user passwd ann --interactive=false", ""), /empty password/);
    await admin("user passwd ann --interactive=false", "new");
    assert.equal(await ctl("get a/k --user ann:new"), "a/k\n1\n");
  });
});

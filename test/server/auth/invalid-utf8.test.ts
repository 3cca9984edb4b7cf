// Goal: bytes that are not UTF-8 never match a password or name with U+FFFD, which a lenient decoder makes of them.
//
// @mixed-versions
import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { rootPasswordVariable } from "../../../src/server/startup/require-logins.ts";
import { etcdserverpb, methods } from "../../../src/wire/protobuf/index.ts";
import { freeAddress } from "../../support/addresses.ts";
import { runCommand } from "../../support/command.ts";
import { loneMemberFlags } from "../../support/etcd-process.ts";
import { ownCommand } from "../../support/own-command.ts";
import { connectHttp2, framed, grpcStatus, openGrpc } from "../../support/raw-grpc.ts";
import { type ServerKind, TestServer } from "../../support/server.ts";
import { temporaryDirectory } from "../../support/temporary-directory.ts";
import { requireUpstreamMinor } from "../../support/upstream.ts";

const password = "p\ufffdss";
const otherPassword = Buffer.from("p\xe4ss", "latin1");

async function start(t: TestContext, kind: ServerKind, args: readonly string[] = []): Promise<string> {
  const server = await TestServer.start(kind, args);
  t.after(() => server.stop());
  return server.endpoint;
}

/** Sends a Latin-1 byte in each string field of each request. @returns the status by method and field */
async function sendInvalidStrings(t: TestContext, kind: ServerKind): Promise<Record<string, string>> {
  const session = connectHttp2(t, await start(t, kind));
  const statuses: Record<string, string> = {};
  for (const { path, request } of methods.filter(({ service }) => service.startsWith("etcdserverpb."))) {
    for (const { number, name } of request.fields.filter(({ type }) => type === "string")) {
      const stream = openGrpc(session, path);
      let message = "";
      for (const event of ["response", "trailers"]) {
        stream.on(event, (headers: Record<string, string>) => {
          message += decodeURIComponent(headers["grpc-message"] ?? "");
        });
      }
      const code = await grpcStatus(stream, framed(Buffer.from([(number << 3) | 2, 1, 0xe4])));
      statuses[`${path} ${name}`] = `${code} ${message}`;
    }
  }
  return statuses;
}

test("a gRPC request with a string that is not UTF-8 is rejected", async (t) => {
  const statuses = await sendInvalidStrings(t, "appliance");
  assert.ok("/etcdserverpb.Auth/Authenticate password" in statuses);
  const rejection = "13 grpc: error unmarshalling request: string field contains invalid UTF-8";
  assert.deepEqual(new Set(Object.values(statuses)), new Set([rejection]));
  await t.test("as upstream", async (t) => {
    if (!requireUpstreamMinor(t, { min: 7 })) return;
    assert.deepEqual(statuses, await sendInvalidStrings(t, "upstream"));
  });
});

test("a password with U+FFFD logs in, and one with an invalid byte in its place does not", async (t) => {
  const endpoint = await start(t, "appliance");
  const post = async (path: string, body: string | Buffer<ArrayBuffer>) =>
    (await fetch(`http://${endpoint}/v3/auth/${path}`, { method: "POST", body })).status;
  assert.equal(await post("user/add", JSON.stringify({ name: "root", password })), 200);
  assert.equal(await post("user/grant", '{"user":"root","role":"root"}'), 200);
  assert.equal(await post("enable", "{}"), 200);

  assert.equal(await post("authenticate", JSON.stringify({ name: "root", password })), 200);
  assert.equal(await post("authenticate", Buffer.from('{"name":"root","password":"p\xe4ss"}', "latin1")), 400);
  assert.equal(await post("authenticate", '{"name":"root","password":"p\\ud800ss"}'), 400);

  const session = connectHttp2(t, endpoint);
  const name = etcdserverpb.AuthenticateRequest.encode(etcdserverpb.AuthenticateRequest.create({ name: "root" }));
  const login = (bytes: Buffer) => {
    const request = Buffer.concat([name, Buffer.from([0x12, bytes.length]), bytes]);
    return grpcStatus(openGrpc(session, "/etcdserverpb.Auth/Authenticate"), framed(request));
  };
  assert.deepEqual([await login(Buffer.from(password)), await login(otherPassword)], [0, 13]);
});

test("the v2 API rejects credentials and names that are not UTF-8, and invalid base64", async (t) => {
  const url = `http://${await start(t, "appliance", ["--enable-v2"])}/v2/auth`;
  await fetch(`${url}/users/root`, { method: "PUT", body: JSON.stringify({ user: "root", password }) });
  await fetch(`${url}/roles/j%EF%BF%BD`, { method: "PUT", body: JSON.stringify({ role: "j\ufffd" }) });
  assert.equal((await fetch(`${url}/roles/j%E4`, { method: "DELETE" })).status, 400);
  assert.equal((await fetch(`${url}/roles/j%EF%BF%BD`)).status, 200);
  assert.equal((await fetch(`${url}/enable`, { method: "PUT" })).status, 200);
  const login = async (encoded: string) =>
    (await fetch(`${url}/users`, { headers: { Authorization: `Basic ${encoded}` } })).status;
  const right = Buffer.from(`root:${password}`).toString("base64");
  const wrong = Buffer.concat([Buffer.from("root:"), otherPassword]).toString("base64");
  assert.deepEqual([await login(right), await login(wrong), await login(`!${right}`)], [200, 401, 401]);
});

test("etcdctl sets no password or name that is not UTF-8", async (t) => {
  const etcdctl = [...ownCommand("etcdctl"), "--endpoints", await start(t, "appliance")];
  const commands = {
    "user add ann:$'p\\xe4ss'": "password",
    "user add $'j\\xe4:secret'": "user name",
    "user passwd ann --interactive=false <<<$'p\\xe4ss'": "password",
    "role add $'j\\xe4'": "role name",
  };
  for (const [command, what] of Object.entries(commands)) {
    // Only a shell can pass such bytes.
    const { exit, stderr } = await runCommand("bash", ["-c", `"$@" ${command}`, "bash", ...etcdctl]);
    assert.notEqual(exit, 0);
    assert.match(stderr, new RegExp(`the ${what} is not UTF-8`));
  }
});

test("a container's member exits if its root password may have had invalid bytes", async (t) => {
  const [program, ...args] = ownCommand("etcd");
  const flags = [
    ...loneMemberFlags(await freeAddress(), await freeAddress()),
    "--data-dir",
    await temporaryDirectory(t),
  ];
  const { exit, stderr } = await runCommand(program, [...args, ...flags], {
    env: { [rootPasswordVariable]: password },
  });
  assert.equal(exit, 1);
  assert.match(stderr, /ETCD_ROOT_PASSWORD: it is not UTF-8/);
});

test("the console rejects a request that is not UTF-8", async (t) => {
  const origin = `http://${await start(t, "appliance", ["--console"])}`;
  const headers = { "X-Etcd-Console": "page", Origin: origin, "Content-Type": "application/json" };
  const body = Buffer.from('{"name":"j\xe4"}', "latin1");
  const response = await fetch(`${origin}/console/api/doctor`, { method: "POST", headers, body });
  assert.equal(response.status, 400);
  assert.match(await response.text(), /the request is not UTF-8/);
});

// Goal: only its client has a password or a token. Method: they are set, changed and mistyped on a member that logs as
// much as it can, and searched for in its log, its data, its metrics and its command line.
import assert from "node:assert/strict";
import { readdir, readFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { etcdserverpb, services } from "../../../src/wire/protobuf/index.ts";
import { eventually } from "../../support/cluster/eventually.ts";
import { TestServer } from "../../support/server.ts";
import { temporaryDirectory } from "../../support/temporary-directory.ts";
import { logIn, startUsers, toVerdict } from "./support/users.ts";

const { AuthenticateRequest, AuthUserChangePasswordRequest, StatusRequest } = etcdserverpb;
const { Authenticate, UserChangePassword } = services["etcdserverpb.Auth"];
const { Status } = services["etcdserverpb.Maintenance"];

/** The contents of all files below a directory. */
async function readAllFiles(dir: string): Promise<string> {
  const entries = await readdir(dir, { recursive: true, withFileTypes: true });
  const files = entries.filter((entry) => entry.isFile());
  const texts = files.map(({ parentPath, name }) => readFile(join(parentPath, name), "latin1"));
  return (await Promise.all(texts)).join("\n");
}

const verboseFlags = [
  "--log-level",
  "debug",
  "--warning-apply-duration",
  "1us",
  "--warning-unary-request-duration",
  "1us",
];

test("no password and no token is written anywhere", async (t) => {
  const log = join(await temporaryDirectory(t), "log");
  const server = await TestServer.start("appliance", [...verboseFlags, "--log-outputs", `stderr,${log}`]);
  t.after(() => server.stop());
  const { client, as } = await startUsers(server.endpoint, { plain: [] });
  t.after(() => client.close());
  const [secret, wrongPassword] = ["Sesame-and-so-on", "Caraway-and-so-on"];
  const change = AuthUserChangePasswordRequest.create({ name: "plain", password: secret });
  await as("root").request(UserChangePassword, change);
  const wrong = AuthenticateRequest.create({ name: "plain", password: wrongPassword });
  assert.match(toVerdict(await client.call(Authenticate, wrong)), /authentication failed/);
  const user = await logIn(client, "plain", secret);
  await user.request(Status, StatusRequest.create());
  const { token } = user.options.metadata as { readonly token: string };
  // The WAL has hashes in base64. The backend has them in the clear, after its next commit.
  await eventually("the backend has hashes", async () => (await readAllFiles(server.dataDir)).includes("$2a$04$"));
  const places = {
    log: await readFile(log, "latin1"),
    data: await readAllFiles(server.dataDir),
    metrics: await (await fetch(`http://${server.endpoint}/metrics`)).text(),
    "command line": await readFile(`/proc/${server.pid}/cmdline`, "latin1"),
  };
  assert.match(places.log, /invalid authentication was requested/);
  for (const [place, text] of Object.entries(places)) {
    for (const word of [secret, wrongPassword]) assert.ok(!text.includes(word), `${word} in the ${place}`);
    if (place !== "data") assert.ok(!text.includes(token.split(".")[0]!), `a token in the ${place}`);
  }
});

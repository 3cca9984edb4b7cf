// The cost of authentication for writers, and the effect of many logins on other clients.
import { LightClient } from "../src/client/light/index.ts";
import { authpb, etcdserverpb, services } from "../src/wire/protobuf/index.ts";
import { runLoad } from "./load/closed-loop.ts";
import { H2Client } from "./load/h2-client.ts";
import { PacedLoad } from "./load/paced-load.ts";
import type { Measured } from "./measured.ts";
import { paths, putMessage } from "./messages.ts";
import type { Row } from "./row.ts";
import { onServer, Server } from "./servers.ts";

const Auth = services["etcdserverpb.Auth"];
const { Permission, PermissionType } = authpb;
const {
  AuthDisableRequest,
  AuthEnableRequest,
  AuthenticateRequest,
  AuthRoleAddRequest,
  AuthRoleGrantPermissionRequest,
  AuthUserAddRequest,
  AuthUserGrantRoleRequest,
} = etcdserverpb;

const writer = { user: "writer", password: "writer" };
const root = { user: "root", password: "root" };
const turns = 5;
const putsPerTurn = 40_000;
const load = { connections: 10, concurrency: 100, path: paths.put };
const quietMs = 5_000;
const clientsLoggingIn = 50;
const stormMs = 10_000;

/** A user who may write the keys of the benchmark, and root. */
async function addUsers(client: LightClient): Promise<void> {
  for (const { user: name, password } of [writer, root]) {
    await client.unary(Auth.UserAdd, AuthUserAddRequest.create({ name, password }));
    await client.unary(Auth.RoleAdd, AuthRoleAddRequest.create({ name }));
    const grant = AuthUserGrantRoleRequest.create({ user: name, role: name });
    await client.unary(Auth.UserGrantRole, grant);
  }
  const perm = Permission.create({
    permType: PermissionType.READWRITE,
    key: Buffer.from("bench/"),
    rangeEnd: Buffer.from("bench0"),
  });
  const request = AuthRoleGrantPermissionRequest.create({ name: writer.user, perm });
  await client.unary(Auth.RoleGrantPermission, request);
}

/** Returns a token for each user. */
export async function enableAuth({ port }: Server): Promise<{ writer: string; root: string }> {
  const client = new LightClient({ endpoints: [`127.0.0.1:${port}`] });
  try {
    await addUsers(client);
    await client.unary(Auth.AuthEnable, AuthEnableRequest.create());
    return { writer: await authenticate(client, writer), root: await authenticate(client, root) };
  } finally {
    client.close();
  }
}

export const loginMessage: Buffer = AuthenticateRequest.encode(
  AuthenticateRequest.create({ name: writer.user, password: writer.password }),
);

async function authenticate(client: LightClient, { user, password }: typeof root): Promise<string> {
  const request = AuthenticateRequest.create({ name: user, password });
  return (await client.unary(Auth.Authenticate, request)).token;
}

/** Interleaved, so that changes in the machine's speed affect both. */
async function shareWithToken(server: Server): Promise<number> {
  const endpoints = [`127.0.0.1:${server.port}`];
  const [nobody, admin] = [new LightClient({ endpoints }), new LightClient({ endpoints, credentials: root })];
  try {
    await addUsers(nobody);
    const seconds = { without: 0, with: 0 };
    const puts = { ...load, ports: [server.port], requests: putsPerTurn, message: putMessage };
    await runLoad(puts);
    for (let turn = 0; turn < turns; turn++) {
      seconds.without += (await runLoad(puts)).seconds;
      await nobody.unary(Auth.AuthEnable, AuthEnableRequest.create());
      const token = await authenticate(nobody, writer);
      const result = await runLoad({ ...puts, token });
      if (result.failed > 0) throw new Error(`${result.failed} puts with a token failed`);
      seconds.with += result.seconds;
      await admin.unary(Auth.AuthDisable, AuthDisableRequest.create());
    }
    return seconds.without / seconds.with;
  } finally {
    nobody.close();
    admin.close();
  }
}

/** Clients that log in all the time. They disconnect while their last logins are still in flight. */
async function stormOfLogins(ports: readonly number[]): Promise<void> {
  const clients = await Promise.all(
    Array.from({ length: clientsLoggingIn }, (_, n) =>
      H2Client.open(ports[n % ports.length]!, { path: paths.authenticate }),
    ),
  );
  const endMs = performance.now() + stormMs;
  const logIn = (client: H2Client): void => {
    if (performance.now() < endMs) client.request(loginMessage, () => logIn(client));
  };
  clients.forEach(logIn);
  await new Promise((resolve) => setTimeout(resolve, stormMs));
  for (const client of clients) client.close();
}

/** How many heartbeats of a cluster of three left late while many log in. */
async function lateHeartbeats(kind: Server["kind"]): Promise<Measured> {
  const servers = await Server.startCluster(kind, { members: 3, flags: [] });
  const ports = servers.map(({ port }) => port);
  const late = async (): Promise<number> => {
    const pages = await Promise.all(
      ports.map(async (port) => (await fetch(`http://127.0.0.1:${port}/metrics`)).text()),
    );
    const counts = pages.map((page) => /^etcd_server_heartbeat_send_failures_total (\d+)/m.exec(page));
    return counts.reduce((sum, found) => sum + Number(found?.[1] ?? 0), 0);
  };
  try {
    await enableAuth(servers[0]!);
    const before = await late();
    await stormOfLogins(ports);
    return { value: (await late()) - before, ...servers[0]!.usage() };
  } finally {
    await Promise.all(servers.map((server) => server.remove()));
  }
}

/** The p99 of 1,000 puts a second while many log in, divided by that before. */
async function delayByLogins(server: Server): Promise<Measured> {
  const ports = [server.port];
  const client = new LightClient({ endpoints: [`127.0.0.1:${server.port}`] });
  try {
    await enableAuth(server);
    const token = await authenticate(client, writer);
    const puts = await PacedLoad.start({
      ports,
      path: paths.put,
      token,
      connections: 10,
      perSecond: 1_000,
      message: (n) => putMessage(n % 10_000),
    });
    const quiet = () => new Promise((resolve) => setTimeout(resolve, quietMs));
    // A new member compiles its code first.
    await puts.during(quiet());
    const before = await puts.during(quiet());
    const { p50Ms, p99Ms } = await puts.during(stormOfLogins(ports));
    await puts.stop();
    // Upstream etcd rejects some on a busy machine.
    if (puts.failed > 0 && server.kind === "appliance") throw new Error(`${puts.failed} puts failed`);
    return { value: p99Ms / before.p99Ms, p50Ms, p99Ms, ...server.usage() };
  } finally {
    client.close();
  }
}

export const rows: readonly Row[] = [
  {
    name: "puts 256 B, 100 concurrent, with a token: share of those without authentication",
    unit: "x",
    better: "more",
    target: 0.9,
    targetOf: "appliance",
    run: onServer(async (server) => ({ value: await shareWithToken(server), ...server.usage() })),
  },
  {
    name: "50 clients that log in all the time: p99 of 1,000 puts a second, of that before",
    unit: "x",
    better: "less",
    target: 2,
    targetOf: "appliance",
    run: onServer(delayByLogins),
  },
  {
    name: "50 clients that log in all the time: late heartbeats among three members",
    unit: "",
    better: "less",
    target: 0,
    targetOf: "appliance",
    run: lateHeartbeats,
  },
];

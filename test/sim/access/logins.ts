import { ClientError } from "../../../src/client/light/index.ts";
import { etcdserverpb, type MethodDescriptor, services } from "../../../src/wire/protobuf/index.ts";
import type { Route } from "../proxies/route.ts";
import { pick } from "../world/dice.ts";

const { Authenticate } = services["etcdserverpb.Auth"];
const { Range } = services["etcdserverpb.KV"];

/** One call without retries. @returns undefined if it fails */
async function tryCall<Request, Response>(
  route: Route,
  call: { method: MethodDescriptor<Request, Response>; request: Request; token?: string },
): Promise<Response | undefined> {
  const connection = await route.connect();
  const { promise, resolve } = Promise.withResolvers<Response | undefined>();
  const timer = route.world.loop.after(3_000, () => resolve(undefined));
  try {
    const events = { onResponse: resolve, onEnd: () => resolve(undefined) };
    const raw = connection.call(call.method, call.token === undefined ? [] : [["token", call.token]], events);
    raw.send(call.request);
    raw.finish();
    return await promise;
  } catch (error) {
    if (error instanceof ClientError) return undefined;
    throw error;
  } finally {
    timer.cancel();
    connection.close();
  }
}

export async function tryLogin(route: Route, name: string, password: string): Promise<string | undefined> {
  const request = etcdserverpb.AuthenticateRequest.create({ name, password });
  return (await tryCall(route, { method: Authenticate, request }))?.token;
}

export async function mayRead(route: Route, token: string, key: string): Promise<boolean> {
  const request = etcdserverpb.RangeRequest.create({ key: Buffer.from(key) });
  return (await tryCall(route, { method: Range, request, token })) !== undefined;
}

interface PasswordChange {
  readonly user: string;
  readonly from: string;
  readonly to: string;
  /** A key that the user may read. */
  readonly key: string;
}

/** Changes a password amid logins with the old one. None of their tokens may work once the change is acknowledged. */
export async function changePassword(routes: readonly Route[], { user, from, to, key }: PasswordChange): Promise<void> {
  const admin = routes[0]!;
  const { world } = admin;
  const logins = Array.from({ length: 12 }, async () => {
    await world.pause(0, 30);
    return tryLogin(pick(world.random, routes), user, from);
  });
  await world.pause(0, 15);
  await admin.retry(() => admin.library.users.setPassword(user, to));
  const tokens = (await Promise.all(logins)).filter((token) => token !== undefined);
  if (tokens.length > 0 && tokens.length < logins.length) world.count("password changed amid logins");
  for (const token of tokens) {
    const works = await mayRead(pick(world.random, routes), token, key);
    world.check(!works, "a token ends with its password", `${user} can still read with a token for "${from}"`);
  }
}

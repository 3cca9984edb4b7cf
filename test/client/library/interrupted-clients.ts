import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import type { TestContext } from "node:test";
import type { CuttingProxy } from "../../../src/client/core/testing/cutting-proxy.ts";
import { Client, type Watch, type WatchEvent } from "../../../src/client/library/index.ts";
import type { ServerKind } from "../../support/server.ts";
import { RestartingMember } from "./restarting-member.ts";

export const longTimeout = { timeoutMs: 60_000 };

interface Fixture {
  readonly member: RestartingMember;
  readonly direct: Client;
}

export async function startFixture(t: TestContext, kind: ServerKind): Promise<Fixture> {
  const member = await RestartingMember.start(t, kind);
  const direct = connect(t, member.endpoint);
  await direct.put("ready", "", longTimeout);
  return { member, direct };
}

export function connect(t: TestContext, endpoint: string): Client {
  const client = new Client({ endpoints: endpoint, ...longTimeout });
  t.after(() => client.close());
  return client;
}

/** Accepts connections and never responds. */
export async function startSilentServer(t: TestContext): Promise<string> {
  const server = createServer((socket) => socket.on("error", () => {}).unref());
  server.listen(0, "127.0.0.1").unref();
  await once(server, "listening");
  t.after(() => server.close());
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

/** As if a cable was cut: neither open connections nor new ones receive anything. */
export async function cutOff(t: TestContext, proxy: CuttingProxy): Promise<void> {
  proxy.target = await startSilentServer(t);
  proxy.stall();
}

export async function take(watch: Watch, count: number): Promise<WatchEvent[]> {
  const events: WatchEvent[] = [];
  while (events.length < count) events.push((await watch.next()).value!);
  return events;
}

export function formatEvent(event: WatchEvent): string {
  if (event.type === "put") return `put ${event.key} ${event.value}`;
  return event.type === "delete" ? `delete ${event.key}` : event.type;
}

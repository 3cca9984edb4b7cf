import type { TestContext } from "node:test";
import { freeAddress } from "../../../support/addresses.ts";
import type { Addresses } from "../../../support/etcd-process.ts";
import { type ServerKind, TestServer } from "../../../support/server.ts";
import { ProxyProcess } from "./proxy-process.ts";

interface HiddenOptions {
  /** Flags of the server. */
  readonly args?: readonly string[];
  readonly proxyArgs?: readonly string[];
  /** Where the server listens, and what it advertises. @default free addresses */
  readonly place?: Addresses;
}

/** A single server, and a proxy in front of it. Both are stopped after the test. */
export async function startProxiedServer(
  t: TestContext,
  kind: ServerKind,
  { args = [], proxyArgs = [], place }: HiddenOptions = {},
): Promise<{ readonly server: TestServer; readonly proxy: ProxyProcess }> {
  // The proxy connects to what its members advertise, so that must be theirs.
  const own = place ?? { client: await freeAddress(), peer: await freeAddress() };
  const server = await TestServer.start(kind, args, { listen: own, advertised: own });
  t.after(() => server.stop());
  const proxy = await ProxyProcess.start({ args: ["--proxy-endpoints", `http://${server.endpoint}`, ...proxyArgs] });
  t.after(() => proxy.dispose());
  return { server, proxy };
}

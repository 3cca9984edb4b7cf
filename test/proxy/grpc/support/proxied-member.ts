import type { TestContext } from "node:test";
import { EtcdClient } from "../../../support/etcd-client.ts";
import { TestServer } from "../../../support/server.ts";
import { startSubProgram } from "./sub-program.ts";

/** A member with a gRPC proxy in front of it, and a client of each. */
export async function startProxiedMember(t: TestContext, flags: readonly string[] = [], memberFlags: string[] = []) {
  const member = await TestServer.start("appliance", memberFlags);
  t.after(() => member.stop());
  const proxy = await startSubProgram(t, "grpc-proxy", ["--endpoints", member.endpoint, ...flags]);
  const [direct, client] = [member.endpoint, proxy.address].map((endpoint) => {
    const made = new EtcdClient(endpoint);
    t.after(() => made.close());
    return made;
  }) as [EtcdClient, EtcdClient];
  return { member, ...proxy, direct, client };
}

import type { TestContext } from "node:test";
import { startProxiedMember } from "../proxy/grpc/support/proxied-member.ts";
import { startProxiedServer } from "../proxy/reverse/support/proxied-server.ts";
import { EtcdClient } from "../support/etcd-client.ts";
import { getText } from "../support/get-text.ts";
import { TestServer } from "../support/server.ts";

export const budgetBytes: number = 16 * 2 ** 20;

type Kind = "member" | "reverse" | "gRPC";

/** Starts a member with a small memory budget, or such a proxy in front of an ordinary member. */
export async function startWithSmallBudget(t: TestContext, kind: Kind, moreFlags: readonly string[] = []) {
  const endpoint = await startProgram(t, kind, [`--client-memory-bytes=${budgetBytes}`, ...moreFlags]);
  const client = new EtcdClient(endpoint);
  t.after(() => client.close());
  /** The sum of the series whose names begin like this. */
  const metric = async (name: string): Promise<number> => {
    const page = await getText(`http://${endpoint}${kind === "gRPC" ? "/proxy" : ""}/metrics`);
    const lines = page!.body.split("\n").filter((line) => line.startsWith(`etcd_client_memory_${name}`));
    return lines.reduce((sum, line) => sum + Number(line.split(" ").at(-1)), 0);
  };
  return { client, endpoint, metric };
}

async function startProgram(t: TestContext, kind: Kind, flags: string[]): Promise<string> {
  if (kind === "reverse") return (await startProxiedServer(t, "appliance", { proxyArgs: flags })).proxy.endpoint;
  if (kind === "gRPC") return (await startProxiedMember(t, flags)).address;
  const member = await TestServer.start("appliance", flags);
  t.after(() => member.stop());
  return member.endpoint;
}

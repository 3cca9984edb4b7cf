import { dirname, join } from "node:path";
import { getText } from "../../support/get-text.ts";
import { TestServer } from "../../support/server.ts";
import { upstreamEtcd, upstreamEtcdctl, upstreamMinor, upstreamVersion } from "../../support/upstream.ts";
import { inventoryVersions, parseMetricLines } from "./lines.ts";
import { listCommands, listServerFlags } from "./upstream-programs.ts";
import { listDeclaredMetrics, listErrors, listFlagCandidates } from "./upstream-sources.ts";

async function listServedMetrics(): Promise<string[]> {
  const server = await TestServer.start("upstream", ["--metrics", "extensive"]);
  try {
    return parseMetricLines((await getText(`http://${server.endpoint}/metrics`))!.body);
  } finally {
    await server.stop();
  }
}

/** The inventory of the version that ETCD_UPSTREAM selects. 3.4 has no Go modules, so its errors are not listed. */
export async function recordInventory(): Promise<string> {
  const version = upstreamVersion();
  const hasModules = upstreamMinor() >= 5;
  const etcdutl = join(dirname(upstreamEtcd), "etcdutl");
  const lines = [
    ...(await listServerFlags(upstreamEtcd, listFlagCandidates(hasModules ? version : inventoryVersions[1]))),
    ...(await listCommands(upstreamEtcd, ["gateway"])),
    ...(await listCommands(upstreamEtcd, ["grpc-proxy"])),
    ...(await listCommands(upstreamEtcdctl)),
    ...(hasModules ? await listCommands(etcdutl) : []),
    ...(await listServedMetrics()),
    ...(hasModules ? [...listDeclaredMetrics(version), ...listErrors(version)] : []),
  ];
  return [...new Set(lines)]
    .sort()
    .map((line) => `${line}\n`)
    .join("");
}

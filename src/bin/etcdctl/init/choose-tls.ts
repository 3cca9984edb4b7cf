// Whether init uses TLS if --tls is not given.

import { join } from "node:path";
import { isOnNetwork } from "../../../admin/init/exposure.ts";
import { type Plan, url } from "../../../admin/init/plan.ts";
import { MachineConfig } from "../../../admin/settings/machine-config.ts";
import { isLoopback, urlHost } from "../../../platform/address/index.ts";
import { badArguments, type FlagValues } from "../../../platform/cli/index.ts";
import { isOccupied } from "../../../store/datadir/layout/index.ts";

/** @param plan - The plan without TLS. @throws {CliError} for a proxy that would expose its cluster */
export async function needsTls(plan: Plan, flags: FlagValues): Promise<boolean> {
  if (plan.kind === "join") {
    const hasFiles = flags.text("cacert") !== "" || flags.text("cert") !== "";
    return flags.list("endpoints").every((one) => (one.includes("://") ? one.startsWith("https:") : hasFiles));
  }
  if (!isOnNetwork(plan)) return false;
  if (plan.kind !== "proxy") return !(await isAlreadyPlain(plan, flags));
  if (!plan.endpoints.every((one) => one.startsWith("https:") || isLoopback(urlHost(one)))) return false;
  const reason = `at ${plan.address}, the proxy would let any host reach the cluster without TLS`;
  throw badArguments(`${reason}: use etcdctl cluster add-proxy --expose, or accept this with --tls=false`);
}

/** Whether this is no new cluster, but a repeated command for one without TLS, whose member must keep its scheme. */
async function isAlreadyPlain(
  plan: Plan & { readonly kind: "single" | "cluster" },
  flags: FlagValues,
): Promise<boolean> {
  if (flags.text("file") === "-") return false;
  const host = plan.kind === "single" ? plan.address! : plan.hosts.find(({ name }) => name === plan.name)!.address;
  const { values } = await MachineConfig.read(flags.text("file"));
  if (values.get("ETCD_INITIAL_ADVERTISE_PEER_URLS") !== url(plan, { host, port: plan.ports.peer })) return false;
  return !flags.bool("force") || isOccupied(join(plan.dataDir, "member"));
}

// The subcommands of etcdctl cluster that change nothing: proxies, host and check-settings.

import { checkOverrides } from "../../admin/cluster/check-overrides.ts";
import { ClusterAccess } from "../../admin/cluster/cluster-access.ts";
import type { ListedProxy } from "../../admin/cluster/list-proxies.ts";
import { observeCluster } from "../../admin/cluster/observe-cluster.ts";
import { type HostState, inspectHost, listPendingChanges } from "../../admin/cluster/this-host.ts";
import { known } from "../../admin/observe/fact.ts";
import { escapeControls } from "../../platform/base/index.ts";
import { asciiTable, badArguments, type CliInvocation, openOutcome } from "../../platform/cli/index.ts";
import { readCertPaths } from "./cert-paths.ts";
import { loadCommandConfig, prepare } from "./connection.ts";

export async function showProxies(invocation: CliInvocation): Promise<void> {
  const { args, flags, io } = invocation;
  if (args.length > 0) throw badArguments("cluster proxies command accepts no arguments");
  const access = new ClusterAccess(await loadCommandConfig(invocation, { includesOthers: true }));
  const { finish, isJson, reporter } = openOutcome(invocation);
  const place = { ...readCertPaths(flags), now: () => io.date() };
  const seen = await observeCluster(access, place, { members: "any", facts: ["proxies"] });
  const [members, { proxies, unreported }] = [known(seen.members), known(seen.proxies)];
  if (unreported.length > 0) {
    const advice = unreported.length < members.length ? "" : "; with TLS, run this on the machine of a member";
    reporter.warn(`Warning: the list may be incomplete: no report from ${unreported.join(", ")}${advice}`);
  }
  for (const { name, clones } of proxies.filter((proxy) => proxy.clones.length > 0)) {
    const advice = "give each host its own name with etcdctl cluster add-proxy";
    reporter.warn(`Warning: ${name} is cloned: ${clones.join(", ")} use its certificate; ${advice}`);
  }
  if (isJson) return finish(false, { proxies, unreported });
  if (proxies.length === 0) return reporter.info("No proxy is known");
  const header = ["name", "address", "version", "certificate until", "last contact"];
  const hasUsers = proxies.some(({ hostUser }) => hostUser !== null);
  const rows = proxies.map((proxy) => [...formatProxy(proxy), ...(hasUsers ? [proxy.hostUser ?? "-"] : [])]);
  io.stdout.write(
    asciiTable(
      hasUsers ? [...header, "host user"] : header,
      rows.map((row) => row.map(escapeControls)),
    ),
  );
}

function formatProxy({ name, address, version, certificateEnd, lastContact, isConnected }: ListedProxy): string[] {
  const contact = isConnected ? "connected" : lastContact?.toISOString().replace(/\.\d+/, "");
  return [name, address, version, certificateEnd?.toISOString().slice(0, 10), contact].map((cell) => cell ?? "-");
}

export async function showHost(invocation: CliInvocation): Promise<void> {
  if (invocation.args.length > 0) throw badArguments("cluster host command accepts no arguments");
  prepare(invocation);
  const { finish, isJson, reporter } = openOutcome(invocation);
  const host = await inspectHost(invocation.flags.text("file"));
  if (isJson) return finish(false, host);
  for (const line of formatHost(host)) reporter.info(line);
}

function formatHost({ role, name, hasData, service }: HostState): string[] {
  if (role === "none") return ["This machine is not set up"];
  const what = `This machine is the ${role} ${name}${role === "member" && !hasData ? ", without data" : ""}`;
  if (service === null) return [what];
  const changes = listPendingChanges(service);
  return [
    what,
    `${service.unit} is ${service.isEnabled ? "enabled" : "disabled"} and ${service.isRunning ? "running" : "stopped"}`,
    ...(changes.length === 0 ? [] : [`Changed since its start: ${changes.join(", ")}`]),
  ];
}

export async function checkSettings(invocation: CliInvocation): Promise<void> {
  const { args, flags, io } = invocation;
  if (args.length !== 1) throw badArguments("cluster check-settings command needs one file");
  prepare(invocation);
  const { finish, reporter } = openOutcome(invocation);
  const notes = await checkOverrides(args[0]!, { env: io.env, settingsFile: flags.text("file") });
  for (const line of [...notes, "The settings are valid"]) reporter.info(line);
  finish(false, { notes });
}

// etcdctl cluster add-proxy: a join file for each host that runs a proxy. The cluster itself does not change.

import { isLoopback, urlHost } from "../../platform/address/index.ts";
import { type CertPaths, hasCaIn, locateCa } from "../certs/paths.ts";
import { AdminError, invalidArgument } from "../error.ts";
import type { Host } from "../init/plan.ts";
import { checkPort } from "../init/validate.ts";
import type { ClusterAccess } from "./cluster-access.ts";
import { type ProxyJoinFile, writeJoinFile } from "./join-file.ts";
import { issueForMachines, type Machine } from "./machine-certificates.ts";
import { joinInstructions, pathOf } from "./machine-files.ts";
import type { JoinFileOptions } from "./options.ts";
import type { Task } from "./steps.ts";

interface AddProxyOptions
  extends CertPaths,
    Pick<JoinFileOptions, "now" | "outDirectory">,
    Pick<ProxyJoinFile, "port" | "dataDir" | "isReadonly"> {
  readonly hosts: readonly Host[];
  /** Whether the proxies also serve other machines. */
  readonly isExposed: boolean;
}

/** @throws {AdminError} */
export async function planAddProxies(access: ClusterAccess, options: AddProxyOptions): Promise<Task> {
  const { hosts, port, dataDir, isReadonly, isExposed } = options;
  checkPort("--client-port", port);
  const members = await access.members(false);
  const taken = hosts.find(({ name }) => members.some((member) => member.name === name));
  if (taken !== undefined) throw invalidArgument(`${taken.name} is already a member: choose another name`);
  const advertised = members.flatMap(({ clientUrls, isLearner }) => (isLearner ? [] : clientUrls));
  const isSecure = advertised.some((url) => url.startsWith("https:"));
  const endpoints = advertised.filter((url) => url.startsWith(isSecure ? "https:" : "http:"));
  if (endpoints.every((url) => isLoopback(urlHost(url))) && !hosts.every(({ address }) => isLoopback(address))) {
    const text = `the members serve clients only at ${advertised.join(", ")}, which other machines cannot reach`;
    throw new AdminError(`${text}: set ETCD_LISTEN_CLIENT_URLS and ETCD_ADVERTISE_CLIENT_URLS, and restart them`);
  }
  if (isSecure && !(await hasCaIn((await locateCa(options)).directory))) {
    const advice = "run this where it is, or use etcdctl init --proxy with certificates of your own CA";
    throw new AdminError(`the cluster uses TLS, and the CA of etcdctl certs is not on this machine: ${advice}`);
  }
  const machines = hosts.map(
    ({ name, address }): Machine => ({ name, kind: "proxy", hosts: isExposed ? [address] : [], keepsHosts: false }),
  );
  const paths = hosts.map((host) => pathOf(options, host));
  return {
    title: `Add ${hosts.map(({ name }) => name).join(", ")} as ${hosts.length === 1 ? "a proxy" : "proxies"}`,
    notes: ["every account on such a host can use its proxy; only authentication limits what it may do"],
    steps: [
      {
        text: `write ${paths.join(", ")}${isSecure ? ", with the certificates" : ""}`,
        async run(reporter) {
          const issued = isSecure ? await issueForMachines(options, machines, false) : undefined;
          for (const [at, host] of hosts.entries()) {
            const { name, address } = host;
            const certificates = issued?.get(name)?.certificates ?? {};
            const file = { name, ...(isExposed && { address }), dataDir, port, endpoints, isReadonly, certificates };
            await writeJoinFile(paths[at]!, { format: 2, ...file });
            for (const line of joinInstructions(options, host)) reporter.info(line);
          }
          return undefined;
        },
      },
    ],
  };
}

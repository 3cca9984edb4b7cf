// etcdctl init --from, with the join file of a proxy: sets up this host, and starts the proxy.

import { findMachineId } from "../../platform/tls/index.ts";
import { parseCertificates } from "../certs/holder-files.ts";
import { certificateDirectory } from "../certs/host-settings.ts";
import { AdminError } from "../error.ts";
import { type ProxyPlan, proxySettings } from "../init/plan.ts";
import type { ProxyJoinFile } from "./join-file.ts";
import { hasData, rejectOtherMember, replaceSettings, startLocalMember } from "./local-member.ts";
import { installCertificates } from "./machine-certificates.ts";
import type { SetupOptions } from "./options.ts";
import type { Step, Task } from "./steps.ts";

/** @throws {AdminError} */
export async function planProxyFromFile(file: ProxyJoinFile, options: SetupOptions): Promise<Task> {
  const { name, dataDir } = file;
  const { settingsFile } = options;
  await rejectOtherMember(options, name, "proxy");
  // A member's data would take precedence over --proxy.
  if (await hasData(dataDir)) {
    throw new AdminError(`${dataDir} has data of a member: move it away, or choose another directory with --data-dir`);
  }
  const plan = toProxyPlan(file, settingsFile);
  const settings = proxySettings(plan);
  const directory = plan.certificates;
  const certificates: Step = {
    text: `write the certificate of ${name} to ${directory}`,
    run: () => installCertificates(directory!, file.certificates),
  };
  const hasCertificates = directory !== undefined;
  return {
    title: `Set up this host as the proxy ${name}, at ${settings.get("ETCD_LISTEN_CLIENT_URLS")}`,
    notes: [],
    steps: [
      ...(hasCertificates ? [certificates] : []),
      {
        text: `write ${settingsFile}`,
        run: (reporter) => replaceSettings(settings, `a proxy, ${name}`, { ...options, hasCertificates, reporter }),
      },
      { text: `start ${name}`, run: () => startLocalMember(options) },
    ],
  };
}

function toProxyPlan(file: ProxyJoinFile, settingsFile: string): ProxyPlan {
  const { name, address, dataDir, port, endpoints, isReadonly } = file;
  const [own] = parseCertificates(Buffer.from(file.certificates[`${name}-proxy.pem`] ?? "", "base64"));
  return {
    kind: "proxy",
    name,
    address,
    dataDir,
    ports: { client: port, peer: 0 },
    endpoints,
    isReadonly,
    files: { ca: "", cert: "", key: "" },
    certificates: own && certificateDirectory(settingsFile),
    renews: own !== undefined && findMachineId(own) !== undefined,
  };
}

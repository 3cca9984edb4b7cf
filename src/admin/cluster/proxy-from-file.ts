// etcdctl init --from, with the join file of a proxy: sets up this host, and starts the proxy.

import { join } from "node:path";
import { readTrusted } from "../../platform/host/index.ts";
import { findMachineId } from "../../platform/tls/index.ts";
import { parseCertificates } from "../certs/holder-files.ts";
import { certificateDirectory } from "../certs/host-settings.ts";
import { verifyProxy } from "../doctor/verify-host.ts";
import { AdminError } from "../error.ts";
import { type ProxyPlan, proxySettings } from "../init/plan.ts";
import { findUnitName } from "../unit-name.ts";
import { finishSetup } from "./finish-setup.ts";
import { planForgetting } from "./former-cluster.ts";
import type { EmbeddedFiles, ProxyJoinFile, Trial } from "./join-file.ts";
import { hasData, rejectOtherMember } from "./local-member.ts";
import { areCertificatesInstalled, installCertificates } from "./machine-certificates.ts";
import type { SetupOptions } from "./options.ts";
import { planRewrite } from "./rewrite-settings.ts";
import type { Step, Task } from "./steps.ts";

/** @throws {AdminError} */
export async function planProxyFromFile(given: ProxyJoinFile & Trial, setup: SetupOptions): Promise<Task> {
  const options = { ...setup, givenSettings: { ...given.settings, ...setup.givenSettings } };
  const file = given.isTrial ? { ...given, certificates: await readInstalled(given, options.settingsFile) } : given;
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
  const lacksCertificates = hasCertificates && !(await areCertificatesInstalled(directory, file.certificates));
  const rewrite = await planRewrite(plan, { ...options, writesCertificates: lacksCertificates });
  const what = `the proxy ${name}, at ${settings.get("ETCD_LISTEN_CLIENT_URLS")}`;
  const steps = [
    ...(lacksCertificates ? [certificates] : []),
    ...(rewrite.isNeeded ? [{ text: `write ${rewrite.path}`, run: rewrite.write }] : []),
    ...(await planForgetting(file, { ...options, isNew: rewrite.isNeeded })),
  ];
  const variables = [...settings.keys(), ...Object.keys(options.givenSettings)];
  const titles = { title: `Set up this host as ${what}`, done: `this host is already ${what}` };
  const verify = async (): Promise<void> => {
    if (findUnitName(settingsFile) !== undefined) await verifyProxy(settingsFile, options.waitMs);
  };
  return finishSetup({ ...titles, verify, name, notes: rewrite.notes, steps, variables }, options);
}

/** A trial plans with the certificates that the host has, and so finds nothing to do on one that is set up. */
async function readInstalled({ name, endpoints }: ProxyJoinFile, settingsFile: string): Promise<EmbeddedFiles> {
  if (!endpoints[0]!.startsWith("https:")) return {};
  const read = async (file: string) => [
    file,
    (await readTrusted(join(certificateDirectory(settingsFile), file))).toString("base64"),
  ];
  return Promise.all(["ca.crt", `${name}-proxy.pem`].map(read)).then(Object.fromEntries, () => ({}));
}

export function toProxyPlan(file: ProxyJoinFile, settingsFile: string): ProxyPlan {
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

// The next steps after the file is written. Pure functions.

import { shellQuote } from "../../platform/base/index.ts";
import { findBackupUnits } from "../backup/backup-service.ts";
import { quotedValue } from "../settings/edit-conf.ts";
import { findUnitName } from "../unit-name.ts";
import { isOnNetwork } from "./exposure.ts";
import { type ClusterPlan, clusterSettings, type Plan, url } from "./plan.ts";
import type { TlsSetup } from "./secure-cluster.ts";

interface Written {
  readonly plan: Plan;
  readonly file: string;
  /** Id of a joining member; undefined until it is added to the cluster. */
  readonly memberId: string | undefined;
  /** Paths of the files for other machines, by name; empty if not requested. */
  readonly otherFiles: ReadonlyMap<string, string>;
  /** Endpoints of the cluster to join. */
  readonly endpoints: string;
  /** Undefined without TLS. */
  readonly secured: TlsSetup | undefined;
  /** False if the operator has declined the recommended settings. */
  readonly isRecommended: boolean;
}

export function nextSteps(written: Written): string[] {
  const { plan, file, secured } = written;
  const login = secured === undefined ? [] : [`export ${secured.credentials}    # only for upstream's etcdctl`];
  const start = startCommand(file);
  const see = (host: string) => `etcdctl --endpoints ${url(plan, { host, port: plan.ports.client })} endpoint health`;
  switch (plan.kind) {
    case "single":
    case "proxy":
      return [start, ...login, see(plan.address ?? "localhost")];
    case "cluster": {
      const own = plan.hosts.find(({ name }) => name === plan.name)!;
      return [
        ...otherHosts(plan, written),
        plan.hosts.length === 1
          ? start
          : `${start}    # on every machine; the cluster is ready once a quorum is running`,
        ...otherBackups(written),
        ...login,
        `${see(own.address)} --cluster`,
      ];
    }
    case "join": {
      const learner = plan.learner ? " --learner" : "";
      const at = `etcdctl --endpoints ${written.endpoints}`;
      const peer = url(plan, { host: plan.address, port: plan.ports.peer });
      return [
        ...login,
        ...(written.memberId === undefined ? [`${at} member add ${plan.name} --peer-urls ${peer}${learner}`] : []),
        start,
        ...(plan.learner ? [`${at} member promote ${written.memberId ?? "<its id>"}    # when it has caught up`] : []),
        see(plan.address),
      ];
    }
  }
}

export function startCommand(file: string): string {
  const unit = findUnitName(file);
  return unit === undefined ? `etcd --config-file ${file}` : `systemctl enable --now ${unit}`;
}

/** A machine that only gets files runs no `init`, which would enable its backups. */
function otherBackups({ file, otherFiles, secured, isRecommended }: Written): string[] {
  const timer = findBackupUnits(file)?.timer;
  const isCopied = otherFiles.size > 0 || (secured?.copyCommands.size ?? 0) > 0;
  return isRecommended && isCopied && timer ? [`systemctl enable --now ${timer}    # on the other machines`] : [];
}

function otherHosts(plan: ClusterPlan, { otherFiles, secured, isRecommended }: Written): string[] {
  const others = plan.hosts.filter(({ name }) => name !== plan.name);
  return others.flatMap((host) => {
    const path = otherFiles.get(host.name);
    const copying = secured?.copyCommands.get(host.name);
    if (path !== undefined) {
      const put = `put ${path} on ${host.name} (${host.address}) as its settings file`;
      return copying === undefined ? [put] : [put, copying];
    }
    if (copying !== undefined) return [copying];
    const list = plan.hosts.map(({ name, address }) => `${name}=${address}`).join(",");
    const ports = `${plan.ports.client === 2379 ? "" : ` --client-port ${plan.ports.client}`}${
      plan.ports.peer === 2380 ? "" : ` --peer-port ${plan.ports.peer}`
    }`;
    const given = Object.entries(plan.givenSettings ?? {}).map((pair) => ` ${shellQuote(pair.join("="))}`);
    const declined = `${isOnNetwork(plan) ? " --tls=false" : ""}${isRecommended ? "" : " --recommended=false"}`;
    const command = `etcdctl init${declined} --cluster ${list} --name ${host.name} --token ${plan.token} --data-dir ${plan.dataDir}${ports}${given.join("")}`;
    return [`on ${host.name} (${host.address}): ${command}`, "or set there:", ...formatSettings(plan, host)].join(
      "\n      ",
    );
  });
}

function formatSettings(plan: ClusterPlan, host: ClusterPlan["hosts"][number]): string[] {
  return [...clusterSettings(plan, host)].map(([variable, value]) => `${variable}=${quotedValue(value)}`);
}

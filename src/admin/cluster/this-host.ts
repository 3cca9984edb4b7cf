// What this machine is set up as, for `etcdctl cluster host` and `etcdctl cluster restart --if-changed`.

import { pathExists } from "../../platform/host/index.ts";
import { readMemberSettings } from "../certs/host-settings.ts";
import { readServiceState, type ServiceState } from "../service-state.ts";
import { MachineConfig } from "../settings/machine-config.ts";
import { hasData, readDataIds } from "./local-member.ts";

export interface HostState {
  /** The role is "none" if there is no data and the settings file is missing or unchanged since installation. */
  readonly role: "member" | "proxy" | "none";
  readonly name: string;
  /** Whether the data directory holds a member. */
  readonly hasData: boolean;
  /** The IDs in that data, in hex. */
  readonly clusterId?: string;
  readonly memberId?: string;
  /** Whether that data is still upstream's, and whether upstream runs on it. */
  readonly isUpstream?: boolean;
  readonly runsUpstream?: boolean;
  /** Whether all client URLs of that member have TLS. */
  readonly requiresTls?: boolean;
  /** Whether all its peer listeners require a certificate. */
  readonly verifiesPeers?: boolean;
  /** Null for a settings file that no unit reads. */
  readonly service: ServiceState | null;
}

/**
 * Inspects only local files and the service, without contacting the cluster.
 * @throws {AdminError} for invalid settings
 */
export async function inspectHost(settingsFile: string): Promise<HostState> {
  const service = (await readServiceState(settingsFile)) ?? null;
  const config = await MachineConfig.read(settingsFile);
  const none = { role: "none", name: "", hasData: false, service } as const;
  if (service?.unit !== "etcd" && !(await pathExists(settingsFile))) return none;
  const settings = await readMemberSettings(config);
  const { dataDir, name, proxy } = settings;
  // A member's data takes precedence over --proxy.
  if (await hasData(dataDir, settingsFile)) {
    const { inspectData } = await import("../data-state.ts");
    const state = await inspectData(settings).catch(() => "");
    const requiresTls = settings.advertiseClientUrls.every(({ scheme }) => scheme === "https");
    return {
      role: "member",
      name,
      hasData: true,
      isUpstream: state.startsWith("upstream"),
      runsUpstream: state === "upstream in use",
      requiresTls,
      verifiesPeers:
        settings.peerTrustedCaFile !== "" && settings.listenPeerUrls.every(({ scheme }) => scheme !== "http"),
      ...(await readDataIds(dataDir, settingsFile)),
      service,
    };
  }
  return config.isSetUp ? { role: proxy === "off" ? "member" : "proxy", name, hasData: false, service } : none;
}

/** What a restart would bring into effect; empty if nothing. */
export function listPendingChanges({ changedSettings, isProgramReplaced }: ServiceState): string[] {
  return [...(isProgramReplaced ? ["the program"] : []), ...changedSettings];
}

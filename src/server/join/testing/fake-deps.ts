// A network of a few hosts, for tests, with predefined responses of its DNS and its members.
import { createHash } from "node:crypto";
import type { Logger } from "../../../platform/base/index.ts";
import { ManualClock } from "../../../platform/base/testing/manual-clock.ts";
import type { ClusterMember } from "../../../store/membership/index.ts";
import type { BootstrapDeps } from "../find-cluster.ts";
import type { RunningCluster } from "../peer-queries.ts";
import type { SrvRecord } from "../srv-cluster.ts";

export interface FakeDepsOptions {
  /** Addresses by host name. */
  readonly hosts?: Readonly<Record<string, readonly string[]>>;
  readonly records?: Readonly<Record<string, readonly SrvRecord[]>>;
  /** Clusters by peer URL; nobody listens at others. */
  readonly clusters?: Readonly<Record<string, RunningCluster>>;
  /** @default "3.4.0" */
  readonly clusterVersion?: string;
}

interface FakeDeps extends BootstrapDeps {
  readonly clock: ManualClock;
  /** Log lines of warnings and above. */
  readonly complaints: readonly string[];
}

export function fakeDeps(options: FakeDepsOptions): FakeDeps {
  const complaints: string[] = [];
  const complain = (message: string): void => void complaints.push(message);
  const logger: Logger = { debug() {}, info() {}, warn: complain, error: complain };
  const at = (peerUrl: string): RunningCluster => lookUpResponse(options.clusters, peerUrl, "connect ECONNREFUSED");
  return {
    clock: new ManualClock(),
    logger,
    complaints,
    sha1: (bytes) => createHash("sha1").update(bytes).digest(),
    lookupHost: async (host) => lookUpResponse(options.hosts, host, "getaddrinfo ENOTFOUND"),
    lookupSrv: async (name) => lookUpResponse(options.records, name, "querySrv ENOTFOUND"),
    peers: {
      members: async (peerUrl) => at(peerUrl),
      clusterVersion: async (peerUrl) => at(peerUrl) && (options.clusterVersion ?? "3.4.0"),
    },
  };
}

function lookUpResponse<T>(responses: Readonly<Record<string, T>> | undefined, name: string, failure: string): T {
  const response = responses?.[name];
  if (response === undefined) throw new Error(`${failure} ${name}`);
  return response;
}

/** A member that has been added; if it has a name, it has run before. */
export function memberOf(id: bigint, peerUrls: string | readonly string[], name = ""): ClusterMember {
  return {
    id,
    name,
    peerUrls: [peerUrls].flat(),
    clientUrls: name === "" ? [] : [`http://${name}:2379`],
    isLearner: false,
  };
}

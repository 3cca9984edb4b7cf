// The cluster's version: that of its oldest member, and which members it excludes.
import { etcdVersion } from "../../../src/platform/config/index.ts";
import { etcdserverpb, services } from "../../../src/wire/protobuf/index.ts";
import type { Cluster } from "./cluster.ts";
import { eventually } from "./eventually.ts";
import type { ClusterMember } from "./member.ts";

const { DowngradeAction, DowngradeRequest } = etcdserverpb;
const { Downgrade } = services["etcdserverpb.Maintenance"];

/** The `7` of the version that the appliance reports. */
export const applianceMinor: number = Number(etcdVersion.split(".")[1]);

interface Versions {
  /** `3.4.23` */
  readonly etcdserver: string;
  /** `3.4.0` */
  readonly etcdcluster: string;
}

export async function versionsOf(member: ClusterMember): Promise<Versions> {
  const response = await member.get("/version");
  if (response === undefined) throw new Error(`member ${member.name} does not report its version`);
  return JSON.parse(response.body);
}

/** Resolves when every member reports this as the cluster's version. */
export async function waitForClusterVersion(cluster: Cluster, version: string): Promise<void> {
  await eventually(`all members say that the cluster's version is ${version}`, async () => {
    const versions = await Promise.all(cluster.running.map(versionsOf));
    return versions.every(({ etcdcluster }) => etcdcluster === version);
  });
}

/**
 * No member joins a cluster with a later version than its own: before the first one of 3.`minor` joins, a later cluster
 * must be downgraded, one minor version at a time.
 */
export async function downgradeFor(cluster: Cluster, minor: number): Promise<void> {
  const servers = await Promise.all(cluster.running.map(versionsOf));
  const oldest = Math.min(...servers.map(({ etcdserver }) => Number(etcdserver.split(".")[1])));
  if (oldest <= minor) return;
  await waitForClusterVersion(cluster, `3.${oldest}.0`);
  const action = DowngradeAction.ENABLE;
  for (let next = oldest - 1; next >= minor; next--) {
    const { client } = await cluster.leader();
    await client.request(Downgrade, DowngradeRequest.create({ action, version: `3.${next}` }));
    await waitForClusterVersion(cluster, `3.${next}.0`);
  }
}

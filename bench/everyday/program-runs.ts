// The life of a cluster under kube-apiserver and under Patroni, with the launchers of test/programs.

import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { ControlPlane, kubernetesPackages } from "../../test/programs/kubernetes/control-plane.ts";
import { ResourceWatch } from "../../test/programs/kubernetes/resource-watch.ts";
import { pathOf, resources, Workload } from "../../test/programs/kubernetes/workload.ts";
import { patroniPackages, withPatroni } from "../../test/programs/patroni/with-patroni.ts";
import { install, missingMicromamba, type Packages } from "../../test/programs/support/install.ts";
import type { ServerKind } from "../servers.ts";
import { MemberMeter, type ProgramUsage } from "./member-meter.ts";

const quietMs = 10_000;
/** Tests have their data in memory, cheap passwords and slow elections. */
const asInProduction = { dataParent: tmpdir(), args: ["--bcrypt-cost=10", "--election-timeout=1000"] };

async function withProgram(
  packages: Packages,
  work: (place: { readonly bin: string; readonly directory: string }) => Promise<ProgramUsage>,
): Promise<ProgramUsage> {
  const bin = await install(packages);
  if (bin === undefined) throw new Error(missingMicromamba);
  const directory = await mkdtemp(join(tmpdir(), "etcd-bench-program-"));
  return work({ bin, directory }).finally(() => rm(directory, { recursive: true, force: true }));
}

/** Objects with a watch, lists, a rest, the leader's death, maintenance and a restore. Memory is of the rest. */
export async function runKubernetes(kind: ServerKind): Promise<ProgramUsage> {
  using meter = new MemberMeter();
  return await withProgram(kubernetesPackages, (place) =>
    ControlPlane.with(
      { ...place, kind, route: "directly", onCluster: meter.attach, member: asInProduction },
      async (plane) => {
        const { api, etcd } = plane;
        const workload = await Workload.start(api);
        const { resourceVersion } = await api.list(pathOf("configmaps"));
        const watch = new ResourceWatch(api, { resource: "configmaps", resourceVersion });
        await workload.run(1_200);
        for (const resource of resources) for (const limit of [0, 200]) await api.list(pathOf(resource), limit);
        await sleep(quietMs);
        const loaded = meter.sample();

        await etcd.withoutLeader(() => workload.run(30));
        watch.stop();
        await etcd.etcdctl(["defrag"]);
        const snapshot = join(place.directory, "snapshot.db");
        await etcd.etcdctl(["snapshot", "save", snapshot], etcd.urls.slice(0, 1));
        await plane.killApiServer();
        await etcd.restore(snapshot, 1_000_000_000);
        await plane.startApiServer();
        await api.list(pathOf("configmaps"));
        await workload.run(30);
        return meter.total(loaded);
      },
    ),
  );
}

/** A switchover, the death of etcd's leader, and a rolling restart. Memory is that at the end. */
export async function runPatroni(kind: ServerKind): Promise<ProgramUsage> {
  using meter = new MemberMeter();
  const member = { ...asInProduction, peerScheme: "http" } as const;
  return await withProgram(patroniPackages, (place) =>
    withPatroni(
      { ...place, kind, route: "directly", onCluster: meter.attach, member, modes: ["etcd3"] },
      async ({ etcd, clusters }) => {
        const cluster = clusters[0]!;
        await cluster.insert("bootstrap");
        await cluster.switchOver();
        await etcd.withoutLeader(() => cluster.renewsLock());
        await sleep(quietMs);
        await etcd.restartEach(() => cluster.renewsLock());
        await sleep(quietMs);
        await cluster.insert("restarts");
        return meter.total(meter.sample());
      },
    ),
  );
}

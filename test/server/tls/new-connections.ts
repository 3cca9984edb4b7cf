import type { Cluster } from "../../support/cluster/cluster.ts";
import type { ClientTls } from "../../support/etcd-client.ts";
import { getText } from "../../support/get-text.ts";

/** Sends requests to all members over one new connection after another. */
export function newConnections(cluster: Cluster, tls: ClientTls) {
  let [current, made, isOver] = [tls, 0, false];
  const failures: string[] = [];
  const running = (async () => {
    while (!isOver) {
      for (const { name, clientUrl } of cluster.members) {
        const response = await getText(`${clientUrl}/version`, { tls: current, withinMs: 30_000 });
        made++;
        if (response?.status !== 200) failures.push(`${name} as ${current.cert}`);
      }
      await new Promise((resolve) => setImmediate(resolve));
    }
  })();
  cluster.beforeEnd(() => {
    isOver = true;
  });
  return {
    get made() {
      return made;
    },
    use(other: ClientTls) {
      current = other;
    },
    async end() {
      isOver = true;
      await running;
      return { made, failures };
    },
  };
}

// Starts Patroni on etcd with TLS and users.

import { TestCa } from "../../../src/platform/tls/testing/test-ca.ts";
import { loopbackHost } from "../../support/addresses.ts";
import { runsUpstream } from "../../support/cluster/member.ts";
import { EtcdSetup, type Topology, withLogs } from "../support/etcd-setup.ts";
import type { Packages } from "../support/install.ts";
import { PatroniCluster } from "./patroni-cluster.ts";
import { PatroniNode } from "./patroni-node.ts";

export const patroniPackages: Packages = {
  name: "patroni",
  conda: ["postgresql=17.10", "psycopg2=2.9.10", "python=3.12", "pip"],
  pip: ["patroni[etcd3]==4.1.5", "python-etcd==0.4.5"],
};

/** A section of Patroni's settings: `etcd3` uses the JSON gateway, `etcd` the v2 API, which upstream has until 3.5. */
type PatroniMode = "etcd3" | "etcd";

interface PatroniOptions extends Topology {
  /** Where `patroniPackages` are installed. */
  readonly bin: string;
  /** An empty directory. */
  readonly directory: string;
  /** Each gets a PostgreSQL cluster of two nodes. */
  readonly modes: readonly PatroniMode[];
}

export interface PatroniSetup {
  readonly etcd: EtcdSetup;
  /** In the order of `modes`. */
  readonly clusters: readonly PatroniCluster[];
}

const login = { username: "patroni", password: "secret" };

async function enableAuth(etcd: EtcdSetup): Promise<void> {
  const commands = [
    "user add root --no-password",
    "user grant-role root root",
    "role add patroni",
    "role grant-permission patroni readwrite /service/ --prefix",
    `user add ${login.username}:${login.password}`,
    `user grant-role ${login.username} patroni`,
    "auth enable",
  ];
  for (const command of commands) await etcd.etcdctl(command.split(" "));
}

/** Calls `work` while the nodes bootstrap, then stops everything. @throws {Error} What `work` throws, with the logs. */
export async function withPatroni<T>(options: PatroniOptions, work: (setup: PatroniSetup) => Promise<T>): Promise<T> {
  const { kind, bin, directory, modes } = options;
  const ca = await TestCa.createIn(directory, "CA");
  const hosts = ["localhost", loopbackHost];
  // The CN makes the test's own clients root.
  const tls = { caFile: ca.caFile, ...(await ca.issue("root", { hosts })) };
  // With authentication enabled, the JSON gateway rejects a certificate with a CN. Upstream's also rejects a proxy's.
  const nameless = { caFile: ca.caFile, ...(await ca.issue("client", { hosts, subject: [["O", "databases"]] })) };
  const args = modes.includes("etcd") ? ["--enable-v2"] : [];

  return EtcdSetup.with({ ...options, tls, proxyTls: runsUpstream(kind) ? nameless : tls, args }, async (etcd) => {
    await enableAuth(etcd);
    const connection = {
      hosts: etcd.urls.map((url) => new URL(url).host),
      // Otherwise Patroni asks for the members and connects to them.
      use_proxies: etcd.proxy !== undefined,
      protocol: "https",
      cacert: nameless.caFile,
      cert: nameless.cert,
      key: nameless.key,
    };
    const nodes: PatroniNode[] = [];
    const clusters: PatroniCluster[] = [];
    try {
      for (const scope of modes) {
        // The users of v3 do not exist in the v2 API.
        const store = { [scope]: scope === "etcd3" ? { ...connection, ...login } : connection };
        for (const name of [`${scope}-a`, `${scope}-b`]) {
          nodes.push(await PatroniNode.start(name, { bin, directory, scope, store }));
        }
        clusters.push(new PatroniCluster(nodes.slice(-2)));
      }
      return await work({ etcd, clusters });
    } catch (error) {
      throw withLogs(error, Object.fromEntries(nodes.map(({ name, log }) => [name, log.text])));
    } finally {
      await Promise.all(nodes.map((node) => node.kill()));
    }
  });
}

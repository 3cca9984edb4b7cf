// Members without clients.
import { setTimeout as sleep } from "node:timers/promises";
import type { Measured } from "../measured.ts";
import type { Row } from "../row.ts";
import { onServer, type Server } from "../servers.ts";
import { withTlsCluster } from "../tls.ts";
import { readThreadSeconds, sumUsage } from "../usage.ts";
import { enableAuth } from "../users.ts";

const settleMs = 3_000;
const idleMs = 8_000;

async function measureIdle(servers: readonly Server[]): Promise<Measured> {
  const readSeconds = () => servers.reduce((sum, { pid }) => sum + readThreadSeconds(pid), 0);
  await sleep(settleMs);
  const before = readSeconds();
  await sleep(idleMs);
  const cpuSeconds = readSeconds() - before;
  const { rssBytes, anonymousBytes } = sumUsage(servers.map((server) => server.usage()));
  return { value: (cpuSeconds * 1000) / (idleMs / 1000), cpuSeconds, rssBytes, anonymousBytes };
}

const idle = { unit: "ms/s", better: "less", target: 1, rounds: 1 } as const;

export const rows: readonly Row[] = [
  { ...idle, name: "CPU of an idle member", run: onServer((server) => measureIdle([server])) },
  {
    ...idle,
    name: "CPU of three idle members with TLS and users",
    run: (kind) =>
      withTlsCluster({ kind, members: 3, isMutual: true }, async (servers) => {
        await enableAuth(servers[0]!);
        return measureIdle(servers);
      }),
  },
];

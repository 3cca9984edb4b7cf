// Ports for programs that need to know their port before they start, and for addresses that must refuse connections.
//
// A port that was free a moment ago can be given to any socket by the kernel, or to another test. So these ports are
// below the kernel's ephemeral range, and each has a lock among test processes: an abstract Unix socket, which the
// kernel releases when the process exits.
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer, type ListenOptions, type Server } from "node:net";

/** `fetch` and browsers refuse to connect to some ports, of which 10080 is the highest. */
const firstPort = 10_081;
const ephemeralRange = readFileSync("/proc/sys/net/ipv4/ip_local_port_range", "utf8");
const firstEphemeralPort = Number.parseInt(ephemeralRange, 10);
const portCount = firstEphemeralPort - firstPort;

/**
 * Processes begin at different ports, so that the servers of one that has just exited are unlikely to be in the way.
 */
let attempts = process.pid * 101;

/** @returns undefined if the address is in use */
async function tryListen(options: ListenOptions): Promise<Server | undefined> {
  const server = createServer().unref();
  try {
    await once(server.listen(options), "listening");
    return server;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "EADDRINUSE") return undefined;
    throw error;
  }
}

/**
 * A TCP port that is free on every address, and that neither the kernel nor another test assigns until this process
 * exits.
 */
export async function reservePort(): Promise<number> {
  for (let left = portCount; left > 0; left--) {
    const port = firstPort + (attempts++ % portCount);
    const lock = await tryListen({ path: `\0etcd-test-port-${port}` });
    if (lock === undefined) continue;
    const probe = await tryListen({ port });
    await once((probe ?? lock).close(), "close");
    if (probe !== undefined) return port;
  }
  throw new Error(
    `Cannot reserve a port: none is free from ${firstPort} to the start of net.ipv4.ip_local_port_range, ${firstEphemeralPort}`,
  );
}

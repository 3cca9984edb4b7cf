import { etcdVersion, MemoryBudget, Turns } from "../../../src/platform/base/index.ts";
import { setVerifiedNames } from "../../../src/platform/x509/sockets.ts";
import { createClientServer } from "../../../src/server/api/index.ts";
import type { Running } from "../world/machine.ts";
import type { World } from "./world.ts";

const silent = { debug() {}, info() {}, warn() {}, error() {} };

/** The name of a member's listener in the `StreamNetwork`. Clients with the CN `root` have one of their own. */
export const listenerOf = (directory: string, isRoot: boolean): string => `${directory} ${isRoot}`;

/** @returns a function that closes the port */
export function serveClients(site: World, directory: string, running: Running): () => Promise<void> {
  const { member, clock, metrics, incarnation } = running;
  const server = createClientServer({
    ...{ member, clock, metrics, logger: silent, turns: new Turns(clock), version: etcdVersion },
    ...{ receiveBytesMax: 1 << 20, concurrentStreamsMax: 1e5, keepalive: {}, warnUnaryMs: 1e9 },
    ...{ grpcGatewayCertAuth: false, audit: undefined, traces: undefined, limits: undefined },
    budget: new MemoryBudget({ bytesMax: 256 << 20, clock, onShed() {} }),
    onInternalError: (error) => void (incarnation.isOver || site.fail(error)),
    http: (handle) => ({ handle, acceptsWebsocket: () => false }),
  });
  for (const isRoot of [false, true]) {
    site.streams.listeners.set(listenerOf(directory, isRoot), {
      process: incarnation,
      accept(socket) {
        if (isRoot) setVerifiedNames(socket, { commonNames: ["root"] });
        server.accept(socket);
      },
    });
  }
  return () => server.stop(300);
}

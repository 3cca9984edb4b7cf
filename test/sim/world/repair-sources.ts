import { EtcdError } from "../../../src/platform/base/index.ts";
import type { RepairSources } from "../../../src/server/core/index.ts";
import type { DataPosition } from "../../../src/server/peer/index.ts";
import type { Incarnation } from "./incarnation.ts";
import type { Network } from "./network.ts";
import { unlessDead } from "./simulated-transport.ts";

interface Machine {
  readonly id: bigint | undefined;
  readonly isRepairing: boolean;
  readonly position: DataPosition | undefined;
}

interface SourcesDeps {
  readonly own: Machine;
  readonly incarnation: Incarnation;
  readonly network: Network;
  findMachine(peerUrl: string): Machine | undefined;
}

const timeoutMs = 2_000;

/** The requests of a member that checks or repairs its data, over the simulated network. */
export function simulatedSources({ own, incarnation, network, findMachine }: SourcesDeps): RepairSources {
  /** False if the link is cut in either direction. */
  const cross = async (id: bigint | undefined): Promise<boolean> => {
    const ownId = own.id ?? 0n;
    const delayMs = id === undefined || network.isCut(id, ownId) ? undefined : network.delayMs(ownId, id);
    await incarnation.sleep(delayMs ?? timeoutMs);
    return delayMs !== undefined;
  };
  return {
    async inspect([url], query) {
      const other = findMachine(url!);
      await incarnation.sleep(1);
      if (other?.isRepairing && !network.isCut(own.id ?? 0n, other.id ?? 0n)) return "repairing";
      if (other === undefined || !(await cross(other.id))) return "silent";
      const endpoint = network.endpoint(other.id ?? 0n);
      if (endpoint === undefined) return "silent";
      const reporting = endpoint.incarnation.sleep(0).then(() => endpoint.handler.reportData!(query));
      const report = await unlessDead(reporting, { worker: endpoint.incarnation, waiter: incarnation }).catch(
        (error: unknown) => {
          if (!(error instanceof EtcdError || endpoint.incarnation.isOver)) throw error;
          return "silent" as const;
        },
      );
      return (await cross(other.id)) ? report : "silent";
    },
    async locate({ id, peerUrls: [url] }) {
      const other = findMachine(url!);
      const isCut = network.isCut(own.id ?? 0n, id) || network.isCut(id, own.id ?? 0n);
      await incarnation.sleep(isCut ? timeoutMs : 1);
      if (isCut || other === undefined) return "silent";
      const position = other.isRepairing ? other.position : network.endpoint(id)?.handler.reportPosition?.();
      await incarnation.sleep(1);
      return position ?? "silent";
    },
    async *fetch(_own, { id }) {
      const endpoint = (await cross(id)) ? network.endpoint(id) : undefined;
      const copy = endpoint?.handler.copyStore();
      if (endpoint === undefined || copy === undefined) throw new Error("the member sends no store");
      const reading = copy.prepare().then(() => Array.fromAsync(copy.chunks()));
      const lives = { worker: endpoint.incarnation, waiter: incarnation };
      const closed = reading.finally(() => copy.close());
      // A process that has ended must not continue, not even with an error.
      for (const chunk of await unlessDead(closed, lives).finally(() => incarnation.sleep(0))) {
        if (!(await cross(id))) throw new Error("the connection broke");
        yield chunk;
      }
    },
  };
}

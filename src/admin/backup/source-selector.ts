import {
  CallLimit,
  type ClientError,
  LightClient,
  type MemberConnection,
  MemberSelector,
  notConnectedError,
  resolveClientSettings,
} from "../../client/light/index.ts";
import { etcdserverpb, services } from "../../wire/protobuf/index.ts";
import { listClientUrls, probeSource, type Source } from "./find-sources.ts";

const { MemberList } = services["etcdserverpb.Cluster"];

/** It carries only probes, and connects at the first one. */
interface ProbeConnection extends MemberConnection {
  readonly client: LightClient;
}

export interface SelectedSource extends Source {
  /** Calls `onStall` if this member stalls while another makes progress. @returns a function to stop monitoring */
  monitor(onStall: (reason: ClientError) => void): () => void;
  /** Makes the next selection try the other members first. */
  avoid(): void;
}

/** Chooses the recorder's member by the rules of all clients, within the cluster that `findSources` has found. */
export class SourceSelector {
  /** It lasts while the endpoints and settings stay the same, and so remembers which member has failed. */
  #current: { readonly key: string; readonly members: MemberSelector<ProbeConnection> } | undefined;

  /** Returns `found`, or another member of its cluster that has just served a linearizable read. */
  async select(found: Source, configured: readonly string[], signal: AbortSignal): Promise<SelectedSource> {
    const { connect, view } = found;
    const endpoints = [...new Set([found.endpoint, ...configured, ...listClientUrls(view?.members ?? [], configured)])];
    const { deps } = resolveClientSettings(connect.clientOptions);
    const key = JSON.stringify([endpoints, connect.clientOptions]);
    if (this.#current?.key !== key) this.reset();
    this.#current ??= {
      key,
      members: new MemberSelector<ProbeConnection>({
        deps,
        endpoints,
        whenUnreachable: "fail",
        dial: async (at) => open(found, endpoints[at]!),
        probe,
      }),
    };
    const { members } = this.#current;
    const limit = new CallLimit(deps, { signal });
    const connection = await members.reach(limit).finally(() => limit.release());
    const { endpoint } = connection;
    const source = endpoint === found.endpoint ? found : await probeSource(connect, endpoint, signal);
    if (source !== found && (source.failure !== undefined || source.view?.clusterId !== view?.clusterId)) {
      // A new selector begins with the first endpoint.
      this.reset();
      return this.select(found, configured, signal);
    }
    return {
      ...source,
      monitor: (cancel) => members.use(connection, { kind: "stream", onStall: "move", requestBytes: 0, cancel }),
      avoid: () => members.failed(connection, notConnectedError(endpoint)),
    };
  }

  /** Closes all connections, and forgets the failures. */
  reset(): void {
    this.#current?.members.close();
    this.#current = undefined;
  }
}

function open({ connect }: Source, endpoint: string): ProbeConnection {
  const client = new LightClient({ ...connect.clientOptions, endpoints: [endpoint] });
  return { endpoint, client, isOpen: true, receivedBytes: 0, close: () => client.close() };
}

function probe({ client }: ProbeConnection, limit: CallLimit): Promise<unknown> {
  const request = etcdserverpb.MemberListRequest.create({ linearizable: true });
  return limit.race(client.unary(MemberList, request, { requiresLeader: true }));
}

import type { Namespace } from "../../../client/namespace/index.ts";
import { type ServerMethod, streaming } from "../../../wire/grpc/index.ts";
import { services } from "../../../wire/protobuf/index.ts";
import type { Cluster } from "../cluster/cluster.ts";
import { parseCaller } from "../cluster/credentials.ts";
import { ClientWatches } from "../watch/client-watches.ts";
import type { WatchHubs } from "../watch/watch-hubs.ts";
import { encoded } from "./forwarding.ts";
import type { MethodLog } from "./message-log.ts";

const { Watch } = services["etcdserverpb.Watch"];

interface WatchDeps {
  readonly cluster: Cluster;
  readonly namespace: Namespace;
  readonly hubs: WatchHubs;
  readonly log: MethodLog | undefined;
}

/** etcdserverpb.Watch/Watch */
export function watchMethod({ cluster, namespace, hubs, log }: WatchDeps): ServerMethod {
  return streaming({ ...Watch, response: encoded }, (call) => {
    const caller = parseCaller(call.metadata);
    const header = () => cluster.latest.header;
    new ClientWatches(call, {
      hub: () => hubs.of(caller),
      isolatedHub: () => hubs.isolated(caller),
      namespace,
      header,
      log,
    });
  });
}

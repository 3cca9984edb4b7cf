import type { Metadata } from "../../../src/client/light/index.ts";
import { etcdserverpb, services, v3electionpb } from "../../../src/wire/protobuf/index.ts";
import type { SimulatedConnection } from "../proxies/connection.ts";

const { Watch } = services["etcdserverpb.Watch"];
const { Observe } = services["v3electionpb.Election"];

interface Subscription {
  readonly kind: "watch" | "observer";
  readonly name: string;
  /** An election. A watch gets all keys below it. */
  readonly election: string;
  readonly metadata: Metadata;
}

/** A watch or an election observer that never reconnects. */
export class Subscriber {
  readonly name: string;
  readonly values: string[] = [];
  state: "starting" | "open" | "canceled" | "failed" = "starting";
  reason = "";
  readonly close: () => void;

  constructor(connection: SimulatedConnection, { kind, name, election, metadata }: Subscription) {
    this.name = `${kind} ${name}`;
    this.close = () => connection.close();
    const onEnd = (error: Error | undefined): void => this.#end("failed", error?.message ?? "");
    if (kind === "observer") {
      const onResponse = ({ kv }: v3electionpb.LeaderResponse): void => {
        this.state = "open";
        this.values.push(kv!.value.toString());
      };
      const call = connection.call(Observe, metadata, { onResponse, onEnd });
      call.send(v3electionpb.LeaderRequest.create({ name: Buffer.from(election) }));
      call.finish();
      return;
    }
    const onResponse = ({ created, canceled, cancelReason, events }: etcdserverpb.WatchResponse): void => {
      if (canceled) this.#end("canceled", cancelReason);
      else if (created) this.state = "open";
      this.values.push(...events.map(({ kv }) => kv!.value.toString()));
    };
    const range = { key: Buffer.from(`${election}/`), rangeEnd: Buffer.from(`${election}0`) };
    const createRequest = etcdserverpb.WatchCreateRequest.create(range);
    connection.call(Watch, metadata, { onResponse, onEnd }).send(etcdserverpb.WatchRequest.create({ createRequest }));
  }

  get hasEnded(): boolean {
    return this.state === "canceled" || this.state === "failed";
  }

  #end(state: "canceled" | "failed", reason: string): void {
    if (!this.hasEnded) [this.state, this.reason] = [state, reason];
  }
}

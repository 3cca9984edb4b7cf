import { etcdserverpb, type mvccpb, services } from "../../../../src/wire/protobuf/index.ts";
import type { EtcdClient } from "../../../support/etcd-client.ts";

const { Watch } = services["etcdserverpb.Watch"];
const { WatchCreateRequest, WatchRequest } = etcdserverpb;
type WatchResponse = etcdserverpb.WatchResponse;

/** One stream of a client, which must never be cut, and everything that arrives on it. */
export class WatchingClient {
  readonly #stream: ReturnType<typeof this.open>;
  readonly #responses: WatchResponse[] = [];
  #failure: Error | undefined;
  #wake = (): void => undefined;

  constructor(client: EtcdClient, metadata: Readonly<Record<string, string>> = {}) {
    this.#stream = this.open(client, metadata);
    this.#stream.on("data", (response: WatchResponse) => {
      this.#responses.push(response);
      this.#wake();
    });
    this.#stream.on("error", (error: Error) => {
      this.#failure = error;
      this.#wake();
    });
  }

  create(fields: Partial<etcdserverpb.WatchCreateRequest>): void {
    const createRequest = WatchCreateRequest.create(fields);
    this.#stream.write(WatchRequest.create({ createRequest }));
  }

  requestProgress(): void {
    const progressRequest = etcdserverpb.WatchProgressRequest.create();
    this.#stream.write(WatchRequest.create({ progressRequest }));
  }

  /** The first matching response, past or future. @throws {Error} if the stream ends before */
  async answer(fits: (response: WatchResponse) => boolean): Promise<WatchResponse> {
    for (;;) {
      const found = this.#responses.find(fits);
      if (found !== undefined) return found;
      if (this.#failure !== undefined) throw this.#failure;
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
      });
    }
  }

  created(count = 1): Promise<WatchResponse> {
    return this.answer(() => this.#responses.filter(({ created }) => created).length >= count);
  }

  /** Resolves when an event of this revision has arrived. */
  async reached(revision: number): Promise<void> {
    await this.answer(({ events }) => events.some(({ kv }) => kv!.modRevision >= revision));
  }

  /** The revisions of all events of a watch, in the order in which they arrived. */
  revisions(watchId = 0n): number[] {
    return this.events(watchId).map(({ kv }) => kv!.modRevision);
  }

  events(watchId = 0n): mvccpb.Event[] {
    return this.#responses.filter((one) => one.watchId === watchId).flatMap(({ events }) => events);
  }

  close(): void {
    this.#stream.cancel();
  }

  private open(client: EtcdClient, metadata: Readonly<Record<string, string>>) {
    return client.stream(Watch, { metadata });
  }
}

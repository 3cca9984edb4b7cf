// A client of the whole cluster: uses one member, and another after a failed call.
import type { MethodDescriptor } from "../../../src/wire/protobuf/index.ts";
import type { CallOptions, CallOutcome, EtcdClient } from "../etcd-client.ts";

/** The available members, as the cluster changes meanwhile. */
export type Targets = () => readonly Target[];

export interface Target {
  readonly client: EtcdClient;
  /** Whether the member is upstream etcd. */
  readonly isUpstream: boolean;
}

/** Pause after a failure, so that an unavailable cluster is not called continuously. */
const pauseMs = 20;

export class FailoverClient {
  readonly #targets: Targets;
  #next: number;

  /** `first` distributes clients over the members. */
  constructor(targets: Targets, first: number) {
    this.#targets = targets;
    this.#next = first;
  }

  /** The current member; undefined if there is none. */
  get current(): Target | undefined {
    const targets = this.#targets();
    return targets[this.#next % targets.length];
  }

  /** Calls once. After a failure the next call goes to another member. */
  call<Request, Response>(
    method: MethodDescriptor<Request, Response>,
    request: Request,
    options: CallOptions,
  ): Promise<CallOutcome<Response>> {
    return this.#send((client) => client.call(method, request, options));
  }

  /** Like `call`, on a stream. */
  exchange<Request, Response>(
    method: MethodDescriptor<Request, Response>,
    request: Request,
    options: CallOptions,
  ): Promise<CallOutcome<Response>> {
    return this.#send((client) => client.exchange(method, request, options));
  }

  /** Switches to the next member, after a pause. */
  async turnAway(): Promise<void> {
    this.#next++;
    await new Promise((resolve) => setTimeout(resolve, pauseMs));
  }

  async #send<Response>(send: (client: EtcdClient) => Promise<CallOutcome<Response>>): Promise<CallOutcome<Response>> {
    const client = this.current?.client;
    const outcome: CallOutcome<Response> =
      client === undefined ? { kind: "failed", error: { code: -1, details: "no member runs" } } : await send(client);
    if (outcome.kind === "failed") await this.turnAway();
    return outcome;
  }
}

import type { Identity } from "../../store/auth/index.ts";
import type { ServerCall } from "../../wire/grpc/index.ts";
import type { Gate } from "./gate.ts";
import type { Caller } from "./method.ts";

/** The caller of a method over gRPC. */
export class GrpcCaller implements Caller {
  readonly #call: ServerCall;
  readonly #gate: Pick<Gate, "identify">;
  readonly #isStreaming: boolean;
  #who: Identity | undefined;
  #writeListeners: ((revision: number) => void)[] | undefined;

  /** @param options.isStreaming - the client sends several requests */
  constructor(
    call: ServerCall,
    { gate, isStreaming }: { readonly gate: Pick<Gate, "identify">; readonly isStreaming: boolean },
  ) {
    this.#call = call;
    this.#gate = gate;
    this.#isStreaming = isStreaming;
  }

  /** Looked up once, but for each request of a streaming client. */
  get who(): Identity {
    if (this.#isStreaming) return this.#gate.identify(this.#call);
    this.#who ??= this.#gate.identify(this.#call);
    return this.#who;
  }

  get metadata(): Caller["metadata"] {
    return this.#call.metadata;
  }

  get peer(): Caller["peer"] {
    return this.#call.peer;
  }

  get memory(): Caller["memory"] {
    return this.#call.memory;
  }

  get requestBytes(): number {
    return this.#call.receivedBytes;
  }

  get deadlineMs(): Caller["deadlineMs"] {
    return this.#call.deadlineMs;
  }

  get isCancelled(): boolean {
    return this.#call.isCancelled;
  }

  onCancel(listener: Parameters<Caller["onCancel"]>[0]): void {
    this.#call.onCancel(listener);
  }

  onOver(listener: () => void): void {
    this.#call.onOver(listener);
  }

  onClosed(listener: () => void): void {
    this.#call.onClosed(listener);
  }

  recordWrite(revision: number): void {
    if (this.#writeListeners === undefined) return;
    for (const listener of this.#writeListeners) listener(revision);
  }

  onWrite(listener: (revision: number) => void): void {
    this.#writeListeners ??= [];
    this.#writeListeners.push(listener);
  }

  abort(error: unknown): void {
    this.#call.abort(error);
  }
}

import type { CallContext, RejectedCall } from "./call.ts";
import { LocalCall, type LocalHead } from "./local-call.ts";
import { type CallOptions, callContext } from "./server.ts";
import type { ServerMethod } from "./server-method.ts";

/** Starts calls from within the process. */
export class LocalCalls {
  readonly #methods: ReadonlyMap<string, ServerMethod>;
  readonly #context: CallContext;

  constructor(methods: readonly ServerMethod[], options: CallOptions) {
    this.#methods = new Map(methods.map((method) => [method.path, method]));
    this.#context = callContext(options);
  }

  /** @returns undefined if the method does not exist */
  begin(path: string, head: LocalHead): LocalCall | undefined {
    const method = this.#methods.get(path);
    return method && new LocalCall(method, head, this.#context);
  }

  /** Reports a request for which no call was begun. */
  reject(call: RejectedCall): void {
    this.#context.hooks.onCallRejected?.(call);
  }
}

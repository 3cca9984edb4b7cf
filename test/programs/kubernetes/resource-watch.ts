// A watch through the API server, as an informer runs it.
import { createInterface } from "node:readline";
import type { ApiClient, ApiObject } from "./api-client.ts";
import { digestOf, pathOf, type Resource } from "./workload.ts";

export class ResourceWatch {
  /** `type name digest` of each event. */
  readonly changes: string[] = [];
  /** Why it cannot go on. An informer would have to list the resource again. */
  failure: unknown;
  readonly #abort = new AbortController();

  /** Receives the changes after `resourceVersion`, until `stop`. */
  constructor(api: ApiClient, from: { readonly resource: Resource; readonly resourceVersion: number }) {
    this.#follow(api, from).catch((error: unknown) => {
      if (!this.#abort.signal.aborted) this.failure = error;
    });
  }

  stop(): void {
    this.#abort.abort();
  }

  async #follow(
    api: ApiClient,
    from: { readonly resource: Resource; readonly resourceVersion: number },
  ): Promise<void> {
    let { resourceVersion } = from;
    // The API server ends the watch of a client that falls behind, which then resumes.
    for (;;) {
      const path = `${pathOf(from.resource)}?watch=true&resourceVersion=${resourceVersion}`;
      const input = await api.open({ method: "GET", path }, this.#abort.signal);
      for await (const line of createInterface({ input })) {
        const { type, object }: { type: string; object: ApiObject } = JSON.parse(line);
        if (input.statusCode !== 200 || type === "ERROR") throw new Error(`GET ${path}: ${line}`);
        const next = Number(object.metadata.resourceVersion);
        if (next <= resourceVersion) throw new Error(`GET ${path}: version ${next} follows ${resourceVersion}`);
        resourceVersion = next;
        this.changes.push(`${type} ${object.metadata.name} ${digestOf(object)}`);
      }
    }
  }
}

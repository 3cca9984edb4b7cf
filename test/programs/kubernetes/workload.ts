// Writes objects through the API server, and remembers what was acknowledged.
import { createHash } from "node:crypto";
import { eventually } from "../../support/cluster/eventually.ts";
import { slowPolls } from "../support/run-to-success.ts";
import type { ApiClient, ApiRequest } from "./api-client.ts";

const namespace = "load";
const writers = 8;

/** The API server serves config maps from its watch cache, and events from etcd, where they have a lease. */
export const resources = ["configmaps", "events"] as const;
export type Resource = (typeof resources)[number];

export function pathOf(resource: Resource): string {
  return `/api/v1/namespaces/${namespace}/${resource}`;
}

function fieldsOf(resource: Resource, content: string): object {
  if (resource === "configmaps") return { data: { content } };
  return {
    message: content,
    reason: "Synced",
    type: "Normal",
    involvedObject: { kind: "Pod", namespace, name: "web" },
  };
}

/** A short form of an object's content, for comparisons. */
export function digestOf(object: object): string {
  const { data, message } = object as { data?: { content: string }; message?: string };
  return createHash("sha256")
    .update(data?.content ?? message!)
    .digest("hex")
    .slice(0, 16);
}

/** Most objects are as small as a service or as large as a pod; a few are like the releases that Helm stores. */
function bytesOf(resource: Resource, index: number): number {
  if (resource === "events") return 300;
  if (index % 100 === 0) return 700_000;
  if (index % 20 === 0) return 80_000;
  return index % 3 === 0 ? 8_000 : 1_000;
}

interface Change {
  readonly type: "ADDED" | "MODIFIED" | "DELETED";
  readonly resource: Resource;
  readonly index: number;
}

export class Workload {
  /** The digests of the objects that exist, by name. */
  readonly objects: Record<Resource, Map<string, string>> = { configmaps: new Map(), events: new Map() };
  /** `type name digest` of each change. */
  readonly changes: Record<Resource, string[]> = { configmaps: [], events: [] };
  readonly #api: ApiClient;
  #created = 0;

  private constructor(api: ApiClient) {
    this.#api = api;
  }

  static async start(api: ApiClient): Promise<Workload> {
    const workload = new Workload(api);
    await workload.#write({ method: "POST", path: "/api/v1/namespaces", body: { metadata: { name: namespace } } });
    return workload;
  }

  /** Creates `count` objects of each resource, modifies every second one and deletes every seventh. */
  async run(count: number): Promise<void> {
    const end = this.#created + count;
    await this.runWhile(() => this.#created < end);
  }

  /** Like `run`, as long as the condition holds. */
  async runWhile(goesOn: () => boolean): Promise<void> {
    const write = async (): Promise<void> => {
      while (goesOn()) {
        const index = this.#created++;
        for (const resource of resources) {
          await this.#change({ type: "ADDED", resource, index });
          if (index % 2 === 0) await this.#change({ type: "MODIFIED", resource, index });
          if (index % 7 === 0) await this.#change({ type: "DELETED", resource, index });
        }
      }
    };
    await Promise.all(Array.from({ length: writers }, write));
  }

  async #change({ type, resource, index }: Change): Promise<void> {
    const name = `object-${index}`;
    const path = pathOf(resource);
    const objects = this.objects[resource];
    if (type === "DELETED") {
      await this.#write({ method: "DELETE", path: `${path}/${name}` });
      this.changes[resource].push(`${type} ${name} ${objects.get(name)}`);
      objects.delete(name);
      return;
    }
    const outputLength = (bytesOf(resource, index) / 4) * 3;
    const content = createHash("shake128", { outputLength }).update(`${type} ${name}`).digest("base64");
    const body = { metadata: { name }, ...fieldsOf(resource, content) };
    await this.#write(
      type === "ADDED" ? { method: "POST", path, body } : { method: "PATCH", path: `${path}/${name}`, body },
    );
    objects.set(name, digestOf(body));
    this.changes[resource].push(`${type} ${name} ${objects.get(name)}`);
  }

  /** Repeats a request that the server failed to serve, as controllers do. Each has its effect only once. */
  async #write(request: ApiRequest): Promise<void> {
    const what = `${request.method} ${request.path}`;
    let attempts = 0;
    const { status, body } = await eventually(
      `${what} is served`,
      async () => {
        attempts++;
        const response = await this.#api.send(request);
        if (response.status < 500 && response.status !== 429) return response;
        throw new Error(response.body);
      },
      slowPolls,
    );
    const wasDoneBefore = attempts > 1 && status === (request.method === "DELETE" ? 404 : 409);
    if (status >= 300 && !wasDoneBefore) throw new Error(`${what}: ${status} ${body}`);
  }
}

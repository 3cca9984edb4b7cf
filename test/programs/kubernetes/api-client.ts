// A client of the Kubernetes API, in JSON.
import type { IncomingMessage } from "node:http";
import { Agent, request } from "node:https";
import { text } from "node:stream/consumers";
import type { Pki } from "./kubeadm.ts";

export interface ApiObject {
  readonly metadata: { readonly name: string; readonly resourceVersion?: string };
  readonly [field: string]: unknown;
}

interface ApiList {
  readonly metadata: { readonly resourceVersion: string; readonly continue?: string };
  readonly items: readonly ApiObject[];
}

export interface ApiRequest {
  readonly method: "GET" | "POST" | "PATCH" | "DELETE";
  readonly path: string;
  readonly body?: unknown;
}

export class ApiClient {
  readonly #url: string;
  readonly #agent: Agent;

  constructor(url: string, credentials: Pki["admin"]) {
    this.#url = url;
    this.#agent = new Agent({ ...credentials, keepAlive: true });
  }

  /** Resolves when the response begins. */
  open({ method, path, body }: ApiRequest, signal?: AbortSignal): Promise<IncomingMessage> {
    const headers = { "content-type": method === "PATCH" ? "application/merge-patch+json" : "application/json" };
    return new Promise((resolve, reject) => {
      request(this.#url + path, { method, headers, agent: this.#agent, signal }, resolve)
        .on("error", reject)
        .end(JSON.stringify(body));
    });
  }

  async send(apiRequest: ApiRequest): Promise<{ readonly status: number; readonly body: string }> {
    const response = await this.open(apiRequest);
    return { status: response.statusCode!, body: await text(response) };
  }

  /** @returns the body @throws {Error} Unless the status is 200. */
  async get(path: string): Promise<string> {
    const { status, body } = await this.send({ method: "GET", path });
    if (status !== 200) throw new Error(`GET ${path}: ${status} ${body}`);
    return body;
  }

  /** All objects of a collection, in pages of `limit` objects; in one page with 0. */
  async list(path: string, limit = 0): Promise<{ items: ApiObject[]; pages: number; resourceVersion: number }> {
    const items: ApiObject[] = [];
    let token = "";
    for (let pages = 1; ; pages++) {
      const page: ApiList = JSON.parse(await this.get(`${path}?limit=${limit}&continue=${token}`));
      items.push(...page.items);
      token = page.metadata.continue ?? "";
      if (token === "") return { items, pages, resourceVersion: Number(page.metadata.resourceVersion) };
    }
  }

  close(): void {
    this.#agent.destroy();
  }
}

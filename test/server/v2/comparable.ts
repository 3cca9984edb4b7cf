import { requestV2, type V2Request, type V2Response } from "./v2-client.ts";

interface JsonNode {
  readonly key?: string;
  readonly nodes?: JsonNode[];
}

/** Upstream lists nodes in any order unless it is asked to sort. */
function sortNodes({ nodes = [] }: JsonNode): void {
  nodes.sort((a, b) => (a.key! < b.key! ? -1 : 1));
  for (const node of nodes) sortNodes(node);
}

/**
 * Replaces times, and the cluster's ID. A leader of 3.4 writes an entry every 500 ms while there are TTLs, so raft
 * indexes differ.
 */
export function comparable({ status, headers, body }: V2Response, { path }: V2Request): V2Response {
  let shown = body.replace(/"expiration":"[^"]*"/g, '"expiration":"<time>"');
  shown = shown.replace(/"ttl":\d+/g, '"ttl":<seconds>');
  if (body.includes('"nodes"') && !/sorted=(true|1|T)\b/.test(path)) {
    const json = JSON.parse(shown.replaceAll("<seconds>", "1"));
    sortNodes(json.node);
    shown = JSON.stringify(json);
  }
  return {
    status,
    headers: {
      ...headers,
      ...(headers["x-etcd-cluster-id"] !== undefined && { "x-etcd-cluster-id": "<id>" }),
      ...(headers["x-raft-index"] !== undefined && { "x-raft-index": "<index>" }),
    },
    body: shown,
  };
}

/**
 * A starting leader of 3.4 sets the cluster's version once or twice, each time with a write. Resolves with the common
 * index.
 */
export async function levelIndexes(servers: readonly { readonly endpoint: string }[]): Promise<number> {
  const indexes = () => Promise.all(servers.map(({ endpoint }) => v2IndexOf(endpoint)));
  const highest = Math.max(...(await indexes()));
  for (const { endpoint } of servers) {
    while ((await v2IndexOf(endpoint)) < highest) {
      await requestV2(endpoint, { method: "PUT", path: "/v2/keys/_level", body: "value=" });
      await requestV2(endpoint, { method: "DELETE", path: "/v2/keys/_level" });
    }
  }
  return highest;
}

async function v2IndexOf(endpoint: string): Promise<number> {
  const { headers } = await requestV2(endpoint, { method: "GET", path: "/v2/keys" });
  return Number(headers["x-etcd-index"]);
}

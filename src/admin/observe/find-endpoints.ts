import { ClientError } from "../../client/light/index.ts";
import { type ConnectOptions, withEndpoint } from "../connection.ts";
import { fetchPage } from "../fetch-page.ts";
import { fetchMembers } from "./members.ts";

/**
 * Returns the client URLs of all members, even without a quorum. If no member lists them, it returns the given
 * endpoints, so that the findings can explain why those do not respond.
 */
export async function findEndpoints(connect: ConnectOptions): Promise<readonly string[]> {
  const clientOptions = { ...connect.clientOptions, onFailedAttempt: () => {} };
  const { endpoints } = clientOptions;
  const lists = await Promise.all(endpoints.map((endpoint) => listAt({ ...connect, clientOptions }, endpoint)));
  // A partitioned member may have an outdated list, so the list with the highest term is used.
  const newest = lists.filter((list) => list !== undefined).sort((a, b) => b.term - a.term)[0];
  return newest === undefined || newest.urls.length === 0 ? endpoints : newest.urls;
}

interface Listed {
  readonly term: number;
  readonly urls: readonly string[];
}

async function listAt(connect: ConnectOptions, endpoint: string): Promise<Listed | undefined> {
  try {
    const { header, members } = await withEndpoint(connect, endpoint, (caller) =>
      fetchMembers(caller, connect.options),
    );
    return { term: Number(header?.raftTerm ?? 0), urls: members.flatMap(({ clientUrls }) => clientUrls) };
  } catch (error) {
    if (!(error instanceof ClientError)) throw error;
    return readReport(connect, endpoint).catch(() => undefined);
  }
}

/** Reads the members from /cluster, the page for proxies. It needs no login, which would fail without a quorum. */
async function readReport({ clientOptions, options }: ConnectOptions, endpoint: string): Promise<Listed> {
  const request = { path: "/cluster", timeoutMs: options.timeoutMs || 5_000 };
  const { text } = await fetchPage({ ...clientOptions, endpoints: [endpoint] }, request);
  const { members } = JSON.parse(text) as { readonly members: readonly { readonly clientUrls: readonly string[] }[] };
  return { term: 0, urls: members.flatMap(({ clientUrls }) => clientUrls) };
}

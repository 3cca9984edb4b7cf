// Appliance members send each other their copies of the CA. The key is only ever sent to the peer URL of a member, and
// never in a response: `GET` returns a digest of the receiver's copy, and `POST` delivers the sender's copy.
import type { IncomingMessage, ServerResponse } from "node:http";
import { type QueryDeps, queryAny } from "../http/client.ts";
import { notFound, RequestError, readBody, requireMethod, respond } from "../http/server.ts";
import { sharedCaBytesMax } from "../limits.ts";
import type { RaftEndpointOptions } from "../messages/endpoints.ts";

export const sharedCaPath = "/appliance/ca";

export async function serveSharedCa(
  { handler: { sharedCa }, directory, clock, bodies }: RaftEndpointOptions,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  if (sharedCa === undefined || !directory.identify(request).isMember) throw notFound();
  if (request.method === "GET") return respond(response, "text/plain", sharedCa.digest());
  requireMethod(request, response, "POST");
  const body = await readBody(request, { clock, bodies, bytesMax: sharedCaBytesMax });
  await sharedCa.merge(body.toString()).catch((cause: Error) => {
    throw new RequestError(409, cause.message, { cause });
  });
  // Release 1.4 parses the response.
  respond(response, "application/json", "{}");
}

interface Copy {
  readonly digest: string;
  format(): string;
}

/**
 * Sends the copy, over TLS only, unless the member has the same or shares no CA.
 * @throws {Error}
 */
export async function sendSharedCa(
  deps: QueryDeps,
  { name, peerUrls }: { readonly name: string; readonly peerUrls: readonly string[] },
  copy: Copy,
): Promise<void> {
  const urls = peerUrls.filter((url) => /^(https|unixs):/.test(url));
  if (urls.length === 0) return;
  const held = await queryAny(deps, urls, { path: sharedCaPath, name });
  if (held.status !== 200 || held.body.toString() === copy.digest) return;
  const request = { path: sharedCaPath, name, method: "POST", body: Buffer.from(copy.format()) } as const;
  const { status, body } = await queryAny(deps, urls, request);
  if (status !== 200) throw new SharedCaRejection(`${name} rejects the CA: ${body.toString().trim()}`);
}

export class SharedCaRejection extends Error {}

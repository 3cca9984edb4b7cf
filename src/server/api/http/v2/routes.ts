// The v2 API, which upstream etcd had up to 3.5 (`--enable-v2`).
import { isUtf8 } from "node:buffer";
import { type Clock, EtcdError } from "../../../../platform/base/index.ts";
import type { Metrics } from "../../../../platform/host/index.ts";
import {
  type HttpHandler,
  type HttpResponse,
  notFound,
  redirectResponse,
  textResponse,
} from "../../../../wire/http/index.ts";
import type { Member } from "../../../core/index.ts";
import { KeyMetrics } from "./key-metrics.ts";
import { keysPath, serveKeys, type V2UserLimits } from "./keys.ts";
import { membersPath, serveMembers } from "./members.ts";
import { messageResponse, rejectMethod } from "./responses.ts";
import { serveStats, statsPath } from "./stats.ts";
import { usersPath, V2Users } from "./users.ts";
import { KeyWaits } from "./waits.ts";

interface V2Deps {
  /** `--name` */
  readonly name: string;
  readonly member: Member;
  readonly clock: Clock;
  readonly metrics: Pick<Metrics, "etcd">;
  /** `--client-cert-auth` */
  readonly areCertificatesUsers: boolean;
  /** The per-user limits, or undefined if there is no limits file. */
  readonly userLimits: V2UserLimits | undefined;
}

/** Handles paths below `/v2/`. */
export function v2Endpoints(deps: V2Deps): HttpHandler {
  const { member, clock } = deps;
  const users = new V2Users(deps);
  member.appendStats.begin();
  const metrics = new KeyMetrics(deps.metrics.etcd, deps);
  const keys = {
    metrics,
    member,
    users,
    userLimits: deps.userLimits,
    waits: new KeyWaits(member, clock),
    clock,
  };
  return async (request) => {
    const bytes = percentDecode(request.path);
    if (bytes === undefined) return textResponse(400, "400 Bad Request");
    const path = bytes.toString();
    const clean = cleaned(path);
    if (clean !== path) return moved(request.method, clean, request.rawQuery);
    const isAt = (root: string): boolean => path === root || path.startsWith(`${root}/`);
    if (isAt(keysPath)) return serveKeys(keys, request, path);
    if (isAt(membersPath)) return serveMembers({ member, users }, request, path).catch(unavailable);
    // Decoding replaces invalid bytes with U+FFFD, which could produce the name of another user or role.
    if (isAt(usersPath) && !isUtf8(bytes)) return messageResponse(400, "Invalid path: the name is not UTF-8");
    if (isAt(usersPath)) return (await users.serve(request, path).catch(unavailable)) ?? notFound;
    if (isAt(statsPath)) return serveStats(deps, request, path);
    if (path === "/v2/machines") return serveMachines(member, request.method);
    return notFound;
  };
}

/** Responds with 503 to a request whose password could not be checked because too many checks are queued. */
function unavailable(error: unknown): HttpResponse {
  if (error instanceof EtcdError) return messageResponse(503, error.message);
  throw error;
}

async function serveMachines({ members }: Member, method: string): Promise<HttpResponse> {
  const rejection = rejectMethod(method, "GET", "HEAD");
  if (rejection !== undefined) return rejection;
  const all = await members.list({ linearizable: false });
  const urls = all.flatMap(({ clientUrls }) => clientUrls).sort();
  const headers = { "Content-Type": "text/plain; charset=utf-8" };
  return { status: 200, headers, body: urls.join(", ") };
}

/** Returns undefined if a percent sign is not followed by two hex digits. */
function percentDecode(path: string): Buffer | undefined {
  if (!path.includes("%")) return Buffer.from(path);
  if (/%(?![0-9a-fA-F]{2})/.test(path)) return undefined;
  const bytes = path.replace(/%(..)/g, (_, hex) => String.fromCharCode(Number.parseInt(hex, 16)));
  return Buffer.from(bytes, "latin1");
}

/** Removes repeated slashes and resolves `.` and `..`. A trailing slash is kept. */
function cleaned(path: string): string {
  const parts: string[] = [];
  for (const part of path.split("/")) {
    if (part === "..") parts.pop();
    else if (part !== "" && part !== ".") parts.push(part);
  }
  const end = path.endsWith("/") && parts.length > 0 ? "/" : "";
  return `/${parts.join("/")}${end}`;
}

/** Redirects to the clean path, like Go's ServeMux. */
function moved(method: string, path: string, query: string): HttpResponse {
  const escaped = encodeURI(path).replace(/[#?]/g, encodeURIComponent);
  const target = query === "" ? escaped : `${escaped}?${query}`;
  return redirectResponse(301, { method, target });
}

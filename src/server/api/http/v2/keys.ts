// /v2/keys: reads, writes and waits for keys.
import { type Clock, formatHexId } from "../../../../platform/base/index.ts";
import {
  cleanPath,
  eventJson,
  isCreation,
  keysRoot,
  splitPath,
  V2Error,
  type V2ErrorKind,
  type V2Event,
} from "../../../../store/v2store/index.ts";
import { StatusError } from "../../../../wire/grpc/index.ts";
import type { HttpRequest, HttpResponse } from "../../../../wire/http/index.ts";
import { etcdserverpb } from "../../../../wire/protobuf/index.ts";
import type { Member } from "../../../core/index.ts";
import { type Form, readForm } from "./form.ts";
import type { KeyMetrics } from "./key-metrics.ts";
import { formBytesPerRequestByte, keyLevelsMax } from "./limits.ts";
import { respondWithNodes } from "./node-snapshots.ts";
import { type Headers, jsonLine, keyError, messageResponse, raftHeaders, rejectMethod } from "./responses.ts";
import type { V2Users } from "./users.ts";
import type { KeyWaits } from "./waits.ts";

export const keysPath = "/v2/keys";

export interface V2UserLimits {
  /**
   * @returns a function to call once, when the response is sent
   * @throws {StatusError} if a limit of the user is exceeded
   */
  admitV2(user: string, request: { readonly bytes: number; readonly isWatch: boolean }): () => void;
}

interface KeyDeps {
  readonly member: Pick<Member, "clusterId" | "limits" | "raft" | "v2">;
  readonly users: Pick<V2Users, "authorizeKey">;
  /** The per-user limits, or undefined if there is no limits file. */
  readonly userLimits: V2UserLimits | undefined;
  readonly waits: KeyWaits;
  readonly clock: Clock;
  readonly metrics: KeyMetrics;
}

/** A parsed client request. */
interface KeyRequest {
  readonly request: etcdserverpb.Request;
  /** The response to a write contains only the action. */
  readonly isBrief: boolean;
}

/** @param path - the request's path, percent-decoded and normalized */
export async function serveKeys(deps: KeyDeps, request: HttpRequest, path: string): Promise<HttpResponse> {
  const rejection = rejectMethod(request.method, "HEAD", "GET", "PUT", "POST", "DELETE");
  if (rejection !== undefined) return rejection;
  const { member, users, waits, metrics } = deps;
  const headers = { "X-Etcd-Cluster-Id": formatHexId(member.clusterId) };
  let release: (() => void) | undefined;
  try {
    const key = path.slice(keysPath.length);
    const form = await readForm(request, formBytesPerRequestByte * member.limits.requestBytesMax);
    const parsed = parseKeyRequest(form, { method: request.method, key, member });
    const { recursive, wait, quorum } = parsed.request;
    const access = await users.authorizeKey(request, key, recursive);
    if (access === undefined) {
      return keyError(new V2Error("unauthorized", "Insufficient credentials"), headers);
    }
    const isWatch = wait && !quorum;
    release = deps.userLimits?.admitV2(access.user, { bytes: key.length + parsed.request.val.length, isWatch });
    if (isWatch) {
      metrics.waits();
      const { isStillAllowed } = access;
      return { ...waits.respond(parsed.request, request, { headers, isStillAllowed }), ...(release && { release }) };
    }
    const recordStatus = metrics.received(parsed.request);
    const response = await executeKeyRequest(parsed, deps, { headers, memory: request.memory }).catch(
      (error: unknown) => keyError(error, headers),
    );
    recordStatus(response.status);
    release?.();
    return response;
  } catch (error) {
    release?.();
    if (error instanceof StatusError) return messageResponse(429, error.message, headers);
    return keyError(error, headers);
  }
}

async function executeKeyRequest(
  { request, isBrief }: KeyRequest,
  { member, clock }: KeyDeps,
  { headers, memory }: { readonly headers: Headers; readonly memory: HttpRequest["memory"] },
): Promise<HttpResponse> {
  const { method, path, recursive: isRecursive, sorted: isSorted } = request;
  if (method === "GET" || method === "HEAD") {
    const isQuorumRead = method === "GET" && request.quorum;
    const reading = isQuorumRead
      ? await member.v2.readQuorum(request)
      : member.v2.read(path, { isRecursive, isSorted });
    return respondWithNodes(reading, { headers: { ...headers, ...raftHeaders(member, reading.index) }, memory, clock });
  }
  const event = await member.v2.write(request);
  const json = isBrief && isShortened(event) ? `{"action":"${event.action}"}` : undefined;
  return jsonLine(isCreation(event) ? 201 : 200, json ?? eventJson(event, keysRoot), {
    ...headers,
    ...raftHeaders(member, event.node.modifiedIndex),
  });
}

function isShortened({ action }: V2Event): boolean {
  return action !== "delete" && action !== "compareAndDelete";
}

/** @throws {V2Error} */
function parseKeyRequest(
  form: Form,
  { method, key, member }: { readonly method: string; readonly key: string; readonly member: KeyDeps["member"] },
): KeyRequest {
  const prevIndex = numberIn(form, "prevIndex", "indexNotNumber");
  const since = numberIn(form, "waitIndex", "indexNotNumber");
  const recursive = flagIn(form, "recursive");
  const sorted = flagIn(form, "sorted");
  const wait = flagIn(form, "wait");
  const dir = flagIn(form, "dir");
  const quorum = flagIn(form, "quorum");
  const stream = flagIn(form, "stream");
  if (wait && method !== "GET") {
    throw new V2Error("invalidField", '"wait" can only be used with GET requests');
  }
  const prevValue = form.get("prevValue") ?? "";
  if (prevValue === "" && form.has("prevValue")) {
    throw new V2Error("previousValueRequired", '"prevValue" cannot be empty');
  }
  const isBrief = flagIn(form, "noValueOnSuccess");
  const ttl = form.get("ttl") ? numberIn(form, "ttl", "ttlNotNumber") : undefined;
  const prevExist = optionalFlag(form, "prevExist", "prevExist");
  const refresh = optionalFlag(form, "refresh", "refresh");
  const val = form.get("value") ?? "";
  if (refresh && val !== "") {
    throw new V2Error("valueOnRefresh", "A value was provided on a refresh");
  }
  if (refresh && ttl === undefined) throw new V2Error("ttlRequiredOnRefresh", "No TTL value set");
  const path = cleanPath(`${keysRoot}/${key}`);
  const mayCreate = method === "PUT" || method === "POST";
  if (mayCreate && splitPath(path.slice(keysRoot.length)).length > keyLevelsMax) {
    throw new V2Error("invalidField", `the key has too many levels; expected at most ${keyLevelsMax}`);
  }
  const expiration = ttl === undefined ? 0n : member.v2.expirationAfter(ttl);
  const conditions = { prevValue, prevIndex, prevExist };
  const reading = { wait, since, recursive, sorted, quorum, stream };
  const request = etcdserverpb.Request.create({
    method,
    path,
    val,
    dir,
    expiration,
    refresh,
    ...conditions,
    ...reading,
  });
  return { request, isBrief };
}

// Fields of a form, as Go's strconv reads them.

const yes = new Set(["1", "t", "T", "TRUE", "true", "True"]);
const no = new Set(["0", "f", "F", "FALSE", "false", "False"]);
const numberMax = 2n ** 64n - 1n;

/**
 * Returns undefined if the form does not have the field.
 * @throws {V2Error} if the value is not a boolean
 */
function optionalFlag(form: Form, name: string, shown = `"${name}"`): boolean | undefined {
  const value = form.get(name);
  if (value === undefined) return undefined;
  if (yes.has(value)) return true;
  if (no.has(value)) return false;
  throw new V2Error("invalidField", `invalid value for ${shown}`);
}

/** @throws {V2Error} */
function flagIn(form: Form, name: string): boolean {
  return optionalFlag(form, name) ?? false;
}

/**
 * Returns 0 if the form does not have the field.
 * @throws {V2Error} of the given `kind`, if the value is not an unsigned 64-bit integer
 */
function numberIn(form: Form, name: string, kind: V2ErrorKind): bigint {
  const value = form.get(name) ?? "0";
  // Converting a million digits would block the event loop.
  const number = /^0*\d{1,20}$/.test(value) ? BigInt(value) : numberMax + 1n;
  if (number > numberMax) throw new V2Error(kind, `invalid value for "${name}"`);
  return number;
}

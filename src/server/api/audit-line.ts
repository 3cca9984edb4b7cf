// A line of the audit log: one JSON object. Empty fields are left out.
//
//   time         when the call ended
//   user         the user whose permissions applied
//   certificate  the CN of the client's certificate
//   host         the machine in the certificate of the client's proxy
//   remote       the client's address
//   method       /etcdserverpb.KV/Put
//   keys         the ranges: {"key":…}, {"prefix":…} or {"key":…,"end":…}; `key_base64` and so on if not UTF-8
//   more         number of further ranges
//   about        names of users and roles, and IDs of leases and members: {"name":…}, {"lease":…}
//   outcome      OK, or the gRPC code of the error
//   revision     the revision in the response; without a response, the last one that the call created
//   wrote        whether the call created this revision
//   created      other revisions that the call created
//   watch        ID of a watch that begins
//   requests     number of requests on a stream
//   ms           duration
//
// Never values, passwords or tokens.
import type { KeyRange } from "../../store/auth/index.ts";
import { rangesIn } from "./requested-keys.ts";

/** The maximum number of key ranges that a line lists. Further ranges are only counted. */
const listedMax = 16;
/** Keys and names are truncated to this many bytes; "…" marks the cut. */
const shownBytesMax = 256;

type ShownKeys = Readonly<Record<string, string>>;

/** The keys and names in a request. */
export interface Subject {
  readonly keys?: readonly ShownKeys[];
  readonly more?: number;
  readonly about?: Readonly<Record<string, string>>;
}

export interface AuditLine extends Subject {
  readonly time: string;
  readonly user?: string | undefined;
  readonly certificate?: string | undefined;
  readonly host?: string | undefined;
  readonly remote: string;
  readonly method: string;
  readonly outcome: string;
  readonly revision?: number | undefined;
  readonly wrote?: boolean | undefined;
  readonly created?: readonly number[] | undefined;
  readonly watch?: string | undefined;
  readonly requests?: number | undefined;
  readonly ms?: number | undefined;
}

/** A name chosen by a client, truncated if it is long; undefined if it is empty. */
export function truncateName(text: string | undefined): string | undefined {
  if (text === undefined || text === "") return undefined;
  return text.length > shownBytesMax ? `${text.slice(0, shownBytesMax)}…` : text;
}

function field(name: string, latin1: string): readonly [string, string] {
  const isCut = latin1.length > shownBytesMax;
  const bytes = Buffer.from(latin1.slice(0, shownBytesMax), "latin1");
  const text = bytes.toString();
  const isText = Buffer.from(text).equals(bytes);
  if (!isText && !isCut) return [`${name}_base64`, bytes.toString("base64")];
  return [name, isCut ? `${text}…` : text];
}

function formatRange({ key, end }: KeyRange): ShownKeys {
  if (end === "") return Object.fromEntries([field("key", key)]);
  const last = key.charCodeAt(key.length - 1);
  const isPrefix = end === key.slice(0, -1) + String.fromCharCode(last + 1);
  return Object.fromEntries(isPrefix ? [field("prefix", key)] : [field("key", key), field("end", end)]);
}

/** For each service, maps the request fields that hold a name or an ID to their field names in the audit line. */
const namedIn: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  "etcdserverpb.Auth": { name: "name", user: "user", role: "role" },
  "etcdserverpb.Lease": { id: "lease" },
  "etcdserverpb.Cluster": { id: "member" },
  "etcdserverpb.Maintenance": { targetId: "member" },
};

function namesIn(path: string, request: unknown): Readonly<Record<string, string>> {
  const service = path.slice(1, path.lastIndexOf("/"));
  const values = new Map(Object.entries(request ?? {}));
  const found = Object.entries(namedIn[service] ?? {}).map(([name, shown]) => {
    const value: unknown = values.get(name);
    const text = typeof value === "bigint" ? BigInt.asUintN(64, value).toString(16) : value;
    return [shown, truncateName(typeof text === "string" && text !== "0" ? text : undefined)] as const;
  });
  return Object.fromEntries(found.filter((pair): pair is [string, string] => pair[1] !== undefined));
}

export function extractSubject(path: string, request: unknown): Subject {
  const listed = new Map<string, KeyRange>();
  let more = 0;
  for (const range of rangesIn(path, request)) {
    const id = `${range.key.length} ${range.key}${range.end}`;
    if (listed.has(id)) continue;
    if (listed.size === listedMax) more++;
    else listed.set(id, range);
  }
  const about = namesIn(path, request);
  return {
    ...(listed.size > 0 && { keys: [...listed.values()].map(formatRange) }),
    ...(more > 0 && { more }),
    ...(Object.keys(about).length > 0 && { about }),
  };
}

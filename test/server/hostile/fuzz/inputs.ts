// Random requests that are well-formed enough to reach a handler, with values at which code tends to break.
import { gzipSync } from "node:zlib";
import type { SeededRandom } from "../../../../src/platform/base/testing/seeded-random.ts";
import { gatewayRoutes } from "../../../../src/wire/http/index.ts";
import { type AnyCodec, type MethodDescriptor, services } from "../../../../src/wire/protobuf/index.ts";
import { framed } from "../../../support/raw-grpc.ts";

export interface FuzzRequest {
  readonly protocol: "http1" | "http2" | "websocket";
  readonly method: string;
  readonly path: string;
  readonly headers: readonly (readonly [string, string])[];
  readonly body: Buffer;
}

/** They may stop the member from serving or lock out the fuzzer, so they are fuzzed on members of their own. */
const disruptive = /^(Member(Add|Remove|Update)|Auth(Enable|Disable)|Downgrade|Alarm|Defragment)$/;
const allMethods = Object.values(services).flatMap((service) => Object.values<MethodDescriptor>(service));

const words = [
  "",
  "a",
  "a/b",
  "root",
  "guest",
  "true",
  "null",
  "constructor",
  "__proto__",
  "toString",
  "hasOwnProperty",
  "length",
  "0",
  "-1",
  "1e999",
  "NaN",
  "0x10",
  "9223372036854775808",
  "18446744073709551616",
  ".",
  "..",
  "%",
  "%00",
  "%0d%0a",
  "%ff",
  "%2e%2e",
  "%ed%a0%80",
  "\\",
  "#",
  "?",
  "*",
  '"',
  "\u00ff",
  "x".repeat(3_000),
];
/** None may be a URL, or a member would dial it as a peer. */
const texts = [...words, "\0", "\n", "\u2028", "\ud800", "\u{1f511}", "?".repeat(60), `$2a$31$${"a".repeat(53)}`];
const numbers = [0n, 1n, 1n, 2n, 3n, 60n, -1n, 2n ** 31n, 2n ** 53n + 1n, 2n ** 63n - 1n, -(2n ** 63n)];
const httpMethods = ["GET", "GET", "GET", "POST", "POST", "PUT", "DELETE", "HEAD", "OPTIONS", "PATCH", "TRACE"];
const headerNames = [
  "token",
  "authorization",
  "hasleader",
  "client-api-version",
  "grpc-timeout",
  "grpc-encoding",
  "grpc-metadata-token",
  "grpc-metadata-",
  "content-type",
  "origin",
  "cookie",
  "accept",
  "accept-encoding",
  "via",
  "x-forwarded-for",
  "traceparent",
  "x-http-method-override",
  "if-none-match",
  "sec-fetch-site",
  "constructor",
  "__proto__",
  "x-bin",
  "x-etcd-cluster-id",
  "x-server-from",
  "x-server-version",
  "x-min-cluster-version",
  "x-raft-to",
  "x-etcd-appliance-snapshot",
];
const headerValues = [
  ...words,
  "gzip",
  "1n",
  "99999999H",
  "Basic cm9vdDo=",
  "Bearer a.b.c",
  "a.1",
  "3.7.0",
  "application/x-www-form-urlencoded",
];
const queryNames = [
  "value",
  "dir",
  "ttl",
  "wait",
  "waitIndex",
  "recursive",
  "sorted",
  "stream",
  "quorum",
  "refresh",
  "prevExist",
  "prevIndex",
  "prevValue",
  "exclude",
  "serializable",
  "verbose",
  "__proto__",
];

export const clientPaths = [
  "",
  "/version",
  "/health",
  "/livez",
  "/readyz",
  "/metrics",
  "/debug/vars",
  "/proxy/health",
  "/proxy/metrics",
  "/v3",
  "/v3beta/kv",
  "/v2/keys",
  "/v2/keys",
  "/v2/keys",
  "/v2/auth/users",
  "/v2/auth/roles",
  "/v2/stats",
  "/v2/machines",
  "/v2/config/local/proxy",
  "/console",
  "/console/api",
  "/console/api/host",
  "/console/api/members",
  "/console/api/writers",
  "/console/api/member",
];
export const peerPaths = [
  "",
  "/version",
  "/members",
  "/members/hashkv",
  "/members/promote",
  "/leases",
  "/leases/internal",
  "/appliance/leases",
  "/downgrade/enabled",
  "/raft",
  "/raft/probing",
  "/raft/snapshot",
  "/raft/stream/message",
  "/raft/stream/msgapp",
  "/appliance/state",
  "/appliance/store",
];

type Field = AnyCodec["fields"][number];

export interface InputOptions {
  /** Matches the names of the methods to call. @default all that are not disruptive */
  readonly methods?: RegExp;
  /** Valid values, which half of the fields get. URLs must be the test's own listeners. */
  readonly validTexts?: readonly string[];
  readonly validNumbers?: readonly bigint[];
}

export class Inputs {
  readonly #random: SeededRandom;
  readonly #options: InputOptions;
  readonly #methods: readonly MethodDescriptor[];
  readonly #routes: readonly (readonly [string, MethodDescriptor])[];

  constructor(random: SeededRandom, options: InputOptions = {}) {
    const isIncluded = ({ name }: MethodDescriptor): boolean => options.methods?.test(name) ?? !disruptive.test(name);
    this.#random = random;
    this.#options = options;
    this.#methods = allMethods.filter(isIncluded);
    this.#routes = [...gatewayRoutes].filter(([, method]) => isIncluded(method));
  }

  pick<T>(choices: readonly T[]): T {
    return choices[this.#random.below(choices.length)]!;
  }

  grpc(): FuzzRequest {
    const { path, request, requestStream, name } = this.pick(this.#methods);
    const messages = this.#some(requestStream ? 4 : 0, () => this.#protobuf(request, 0)).concat([
      this.#protobuf(request, 0),
    ]);
    const isGzipped = this.#oneIn(8);
    const body = Buffer.concat(
      messages.map((message) => (isGzipped ? framed(gzipSync(message)).fill(1, 0, 1) : framed(message))),
    );
    const paths = [
      `/${this.pick(words)}/${name}`,
      `${path}/${this.pick(words)}`,
      `/etcdserverpb.KV/${this.pick(words)}`,
    ];
    return {
      protocol: "http2",
      method: this.#oneIn(20) ? this.pick([...httpMethods, "constructor"]) : "POST",
      path: this.#oneIn(6) ? this.pick(paths) : path,
      headers: [
        ["content-type", "application/grpc"],
        ...(isGzipped ? [["grpc-encoding", "gzip"] as const] : []),
        ...this.#headers(),
      ],
      body: this.#damaged(body),
    };
  }

  json(): FuzzRequest {
    const [path, { request }] = this.pick(this.#routes);
    return {
      protocol: this.pick(["http1", "http1", "http2", "websocket"] as const),
      method: this.#oneIn(10) ? this.pick(httpMethods) : "POST",
      path,
      headers: this.#headers(),
      body: this.#damaged(Buffer.from(JSON.stringify(this.#object(request, 0)))),
    };
  }

  http(roots: readonly string[]): FuzzRequest {
    const parts = this.#some(2, () => this.pick(words));
    const form = () =>
      this.#some(3, () => `${this.pick(queryNames)}=${this.pick(["true", "1", this.pick(words)])}`).join("&");
    const account = {
      user: parts[0],
      role: parts[0],
      password: this.pick(texts),
      [this.pick(["roles", "grant", "permissions", "changes"])]: this.#anyJson(),
    };
    const body = this.pick([
      form(),
      JSON.stringify(account),
      JSON.stringify(this.#anyJson()),
      this.#protobuf(this.pick(this.#methods).request, 0),
    ]);
    return {
      protocol: this.pick(["http1", "http1", "http1", "http2", "http2", "websocket"] as const),
      method: this.pick(httpMethods),
      path: `${[this.pick(roots), ...parts].join("/") || "/"}${this.#oneIn(2) ? `?${form()}` : ""}`,
      headers: [
        ...this.#headers(),
        ["content-type", this.pick(["application/x-www-form-urlencoded", "application/json", "application/protobuf"])],
      ],
      body: Buffer.from(body),
    };
  }

  #text(): string {
    const { validTexts } = this.#options;
    return this.pick(validTexts !== undefined && this.#oneIn(2) ? validTexts : texts);
  }

  #number(): bigint {
    const { validNumbers } = this.#options;
    return this.pick(validNumbers !== undefined && this.#oneIn(2) ? validNumbers : numbers);
  }

  #oneIn(count: number): boolean {
    return this.#random.below(count) === 0;
  }

  #some<T>(countMax: number, make: () => T): T[] {
    return Array.from({ length: this.#random.below(countMax + 1) }, make);
  }

  #headers(): (readonly [string, string])[] {
    return this.#oneIn(2) ? [] : this.#some(3, () => [this.pick(headerNames), this.pick(headerValues)] as const);
  }

  #damaged(bytes: Buffer): Buffer {
    if (!this.#oneIn(10)) return bytes;
    return Buffer.concat([
      bytes.subarray(0, this.#random.below(bytes.length + 1)),
      this.#random.bytes(this.#random.below(4)),
    ]);
  }

  /** The fields to set, each as often as it occurs. */
  #fieldsOf(codec: AnyCodec, depth: number): Field[] {
    const wanted = codec.fields.filter((field) => !this.#oneIn(3) && (field.type !== "message" || depth < 4));
    return wanted.flatMap((field) => (field.repeated ? this.#some(2, () => field) : [field]));
  }

  #protobuf(codec: AnyCodec, depth: number): Buffer {
    const encoded = this.#fieldsOf(codec, depth).map((field) => {
      if (field.type !== "message" && field.type !== "string" && field.type !== "bytes") {
        return Buffer.concat([varint(BigInt(8 * field.number)), varint(this.#oneIn(2) ? 0n : this.#number())]);
      }
      const bytes = field.type === "message" ? this.#protobuf(field.codec(), depth + 1) : Buffer.from(this.#text());
      return Buffer.concat([varint(BigInt(8 * field.number + 2)), varint(BigInt(bytes.length)), bytes]);
    });
    return Buffer.concat(encoded);
  }

  #object(codec: AnyCodec, depth: number): unknown {
    const valueFor = (field: Field): unknown => {
      if (this.#oneIn(30)) return this.#anyJson();
      if (field.type === "message") return this.#object(field.codec(), depth + 1);
      if (field.type === "bytes") return Buffer.from(this.pick(texts)).toString("base64");
      if (field.type === "string") return this.#text();
      if (field.type === "bool") return this.#oneIn(2);
      return field.type === "enum" ? this.#random.below(5) : String(this.#number());
    };
    const entries = this.#fieldsOf(codec, depth).map((field) => [
      this.#oneIn(30) ? this.pick(words) : field.protoName,
      field.repeated ? [valueFor(field)] : valueFor(field),
    ]);
    return Object.fromEntries(entries);
  }

  #anyJson(): unknown {
    const text = this.pick(texts);
    return this.pick([
      null,
      true,
      1.5,
      -1,
      text,
      [],
      [null],
      [text],
      { [text]: null },
      { kv: { read: [text], write: null } },
      [{ revision: text, type: text }],
    ]);
  }
}

function varint(value: bigint): Buffer {
  const bytes: number[] = [];
  let rest = BigInt.asUintN(64, value);
  for (; rest > 127n; rest >>= 7n) bytes.push(Number(rest & 127n) | 128);
  return Buffer.from([...bytes, Number(rest)]);
}

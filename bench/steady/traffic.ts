// What the steady loads share.
import { randomBytes } from "node:crypto";
import type { MethodDescriptor } from "../../src/wire/protobuf/index.ts";

export type Call = <Request, Response>(
  method: MethodDescriptor<Request, Response>,
  request: Request,
) => Promise<Response>;

/** Operations of one kind, which begin at a fixed rate. */
export interface Flow {
  readonly kind: "write" | "read";
  readonly perSecond: number;
  /** Performs the n-th operation. */
  run(call: Call, n: number): Promise<unknown>;
}

export interface Traffic {
  /** The keys that exist before the steady phase. */
  readonly keys: number;
  create(call: Call, key: number): Promise<unknown>;
  readonly flows: readonly Flow[];
  /** All keys begin with it. It ends in a slash. */
  readonly prefix: string;
  /** Each watches all keys, with their previous values. */
  readonly watchers: number;
}

/** Hexadecimal text without repetitions: like real objects, it can be compressed to about half. */
const text = Buffer.from(randomBytes(8 << 20).toString("hex"));

export function randomBelow(limit: number): number {
  return Math.floor(Math.random() * limit);
}

export function randomValue(bytesMin: number, bytesMax: number): Buffer {
  const start = randomBelow(text.length - bytesMax);
  return text.subarray(start, start + bytesMin + randomBelow(bytesMax - bytesMin + 1));
}

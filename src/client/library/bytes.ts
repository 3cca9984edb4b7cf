import { type KeyRange as InnerRange, prefixRange } from "../light/index.ts";
import { rejectUnknown } from "./check-options.ts";
import type { Bytes, KeyRange, LeaseId } from "./types.ts";

const toLastKey = Buffer.of(0);
const emptyBytes = Buffer.alloc(0);

/** @throws {TypeError} if it is neither a string nor bytes; `what` names the argument in the message */
export function toBuffer(value: Bytes, what: string): Buffer {
  if (typeof value === "string") return Buffer.from(value);
  if (value instanceof Uint8Array) {
    return Buffer.from(value.buffer, value.byteOffset, value.byteLength);
  }
  throw new TypeError(`Cannot use ${typeof value} as ${what}; expected a string or a Uint8Array`);
}

/** The range of one key or of many. @throws {TypeError} */
export function toWireRange(target: Bytes | KeyRange): InnerRange {
  if (typeof target === "string" || target instanceof Uint8Array) {
    return { key: toBuffer(target, "key"), rangeEnd: emptyBytes };
  }
  if (typeof target === "object" && target !== null) {
    if ("prefix" in target) {
      rejectUnknown(target, ["prefix"], "a key range");
      return prefixRange(toBuffer(target.prefix, "prefix"));
    }
    if ("from" in target) {
      rejectUnknown(target, ["from", "to"], "a key range");
      const from = toBuffer(target.from, "from");
      const rangeEnd = target.to === undefined ? toLastKey : toBuffer(target.to, "to");
      // An empty range end would select only the first key.
      if (rangeEnd.length === 0) throw new TypeError("The end of a key range must not be empty");
      return { key: from.length === 0 ? toLastKey : from, rangeEnd };
    }
  }
  throw new TypeError("Invalid key range; expected a key, { prefix } or { from, to }");
}

/** Formats a lease ID in hexadecimal. Returns undefined for 0, which means no lease. */
export function formatLeaseId(id: bigint): LeaseId | undefined {
  return id === 0n ? undefined : BigInt.asUintN(64, id).toString(16);
}

/** @throws {TypeError} */
export function parseLeaseId(lease: { readonly id: LeaseId } | LeaseId | undefined): bigint {
  if (lease === undefined) return 0n;
  const id = typeof lease === "string" ? lease : lease?.id;
  if (typeof id !== "string" || !/^[0-9a-f]{1,16}$/i.test(id)) {
    throw new TypeError(`Cannot use ${JSON.stringify(id)} as a lease; expected a hexadecimal lease ID`);
  }
  return BigInt.asIntN(64, BigInt(`0x${id}`));
}

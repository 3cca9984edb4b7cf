// `POST /appliance/leases` renews several leases. The request has their IDs, and the response their TTLs in the same
// order, each as a big-endian int64. A TTL of -1 means that the lease must be renewed by `POST /leases`.
export const renewalBatchPath = "/appliance/leases";

export function encodeInt64s(values: readonly bigint[]): Buffer {
  const bytes = Buffer.alloc(8 * values.length);
  for (const [n, value] of values.entries()) bytes.writeBigInt64BE(value, 8 * n);
  return bytes;
}

/** The length must be a multiple of 8. */
export function decodeInt64s(bytes: Buffer): bigint[] {
  return Array.from({ length: bytes.length / 8 }, (_, n) => bytes.readBigInt64BE(8 * n));
}

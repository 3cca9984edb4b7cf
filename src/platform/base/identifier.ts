/** Formats ids of members and clusters like etcd, in paths, headers and logs: lower-case hex without leading zeros. */
export function formatHexId(id: bigint): string {
  return id.toString(16);
}

/** Returns undefined if the text is not a 64-bit identifier in hexadecimal. */
export function parseHexId(text: string | undefined): bigint | undefined {
  return text !== undefined && /^[0-9a-fA-F]{1,16}$/.test(text) ? BigInt(`0x${text}`) : undefined;
}

// `Buffer.from(text, "base64")` skips invalid characters and stops at padding, so different texts decode to the same
// bytes. These functions reject what Go's encoding/base64 rejects.

/** Decodes like Go's StdEncoding, but does not allow line breaks. Returns undefined for invalid input. */
export function decodeBase64(text: string): Buffer | undefined {
  return text.length % 4 === 0 && /^[A-Za-z\d+/]*={0,2}$/.test(text) ? Buffer.from(text, "base64") : undefined;
}

/** Decodes like Go's RawURLEncoding, but does not allow line breaks. Returns undefined for invalid input. */
export function decodeBase64Url(text: string): Buffer | undefined {
  return text.length % 4 !== 1 && /^[\w-]*$/.test(text) ? Buffer.from(text, "base64url") : undefined;
}

/**
 * Whether a new password or name is certain to be what its owner entered. Node replaces invalid bytes in arguments,
 * variables and input with U+FFFD, so other bytes would match it too.
 */
export function isExactText(text: string): boolean {
  return !text.includes("\ufffd");
}

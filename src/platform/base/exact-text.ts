/**
 * Reports whether a new password or name is certain to be exactly what the user entered. Node replaces invalid UTF-8 in
 * arguments, environment variables and input with U+FFFD, so different inputs can result in the same text.
 */
export function isExactText(text: string): boolean {
  return !text.includes("\ufffd");
}

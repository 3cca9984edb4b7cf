// Detects leftover syntax in a value. As in systemd and docker, quotes, comments and references are never stripped from
// a value. Instead, the message about an unexpected value points out that they are part of it.

interface Leftover {
  readonly pattern: RegExp;
  readonly text: string;
}

const leftovers: readonly Leftover[] = [
  { pattern: /^["'].*["']$|^["']|["']$/s, text: "the quotes are part of the value here: remove them" },
  { pattern: /[\u2018-\u201f\u00ab\u00bb]/, text: "the typographic quotes are part of the value here: remove them" },
  { pattern: /\s#|#\s/, text: "the comment is part of the value here: move it to its own line" },
  {
    pattern: /\$\{.*?\}|\$\(.*?\)|\$[A-Za-z_]\w*/,
    text: "variable references are not expanded here: use the literal value",
  },
  { pattern: /\{\{.*?\}\}/, text: "the placeholder was not filled in: use the literal value" },
  {
    pattern: /[\u00a0\u200b-\u200d\u2060\ufeff]|[\r\n]$/,
    text: "an invisible character is part of the value here: retype the value",
  },
];

/** Removes straight and typographic quotes from both ends of a value. */
export function stripQuotes(value: string): string {
  return value.replace(/^["'\u2018-\u201f]+|["'\u2018-\u201f]+$/g, "");
}

/** Advice for the first leftover syntax found; undefined if there is none. */
export function findLeftoverSyntax(value: string): string | undefined {
  return leftovers.find(({ pattern }) => pattern.test(value))?.text;
}

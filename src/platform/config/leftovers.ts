// Detects leftover syntax in a value. As in systemd and docker, quotes, comments and references are never stripped from
// a value. Instead, the message about an unexpected value points out that they are part of it.

interface Leftover {
  readonly pattern: RegExp;
  readonly text: string;
}

const leftovers: readonly Leftover[] = [
  { pattern: /^["'].*["']$|^["']|["']$/s, text: "the quotes are part of the value here: take them away" },
  { pattern: /[\u2018-\u201f\u00ab\u00bb]/, text: "the typographic quotes are part of the value here: take them away" },
  { pattern: /\s#|#\s/, text: "the comment is part of the value here: give it a line of its own" },
  {
    pattern: /\$\{.*?\}|\$\(.*?\)|\$[A-Za-z_]\w*/,
    text: "references to variables are not replaced here: write the value itself",
  },
  { pattern: /\{\{.*?\}\}/, text: "the placeholder was not filled in: write the value itself" },
  {
    pattern: /[\u00a0\u200b-\u200d\u2060\ufeff]|[\r\n]$/,
    text: "a character that cannot be seen is part of the value here: type the value anew",
  },
];

/** Without surrounding quotes of any kind. */
export function bareText(value: string): string {
  return value.replace(/^["'\u2018-\u201f]+|["'\u2018-\u201f]+$/g, "");
}

/** Advice for the first leftover syntax found; undefined if there is none. */
export function leftoverIn(value: string): string | undefined {
  return leftovers.find(({ pattern }) => pattern.test(value))?.text;
}

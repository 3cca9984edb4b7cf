// Changes the white space of JSON and nothing else: numbers of any length, duplicate names and escapes stay as they
// are.

const tokens = /"(?:[^"\\]|\\.)*"|[[\]{}:,]|[^\s[\]{}:,"]+/g;

/** @param text valid JSON */
export function prettyPrintJson(text: string): string {
  const found = text.match(tokens) ?? [];
  let indent = "";
  let spread = "";
  for (const [at, token] of found.entries()) {
    if (token === "{" || token === "[") {
      spread += token;
      if (isClosing(found[at + 1])) continue;
      indent += "  ";
      spread += `\n${indent}`;
    } else if (isClosing(token)) {
      if (!isOpening(found[at - 1])) {
        indent = indent.slice(2);
        spread += `\n${indent}`;
      }
      spread += token;
    } else if (token === ",") spread += `,\n${indent}`;
    else spread += token === ":" ? ": " : token;
  }
  return spread;
}

function isClosing(token: string | undefined): boolean {
  return token === "}" || token === "]";
}

function isOpening(token: string | undefined): boolean {
  return token === "{" || token === "[";
}

/** @param text valid JSON */
export function compactJson(text: string): string {
  return (text.match(tokens) ?? []).join("");
}

/** Why the text is not valid JSON; undefined if it is valid. */
export function findJsonError(text: string): string | undefined {
  try {
    JSON.parse(text);
    return undefined;
  } catch (error) {
    return (error as Error).message;
  }
}

import { parseDocument } from "yaml";

/** The first syntax error and its position, as one line; undefined if there is none. */
export function yamlError(text: string): string | undefined {
  const [error] = parseDocument(text).errors;
  return error?.message.split("\n")[0];
}

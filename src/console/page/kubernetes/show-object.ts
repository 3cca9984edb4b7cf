// Loaded when the first such value is shown, as the table and the YAML serializer are large.
import { stringify } from "yaml";
import { decodeObject } from "./decode-object.ts";
import type { FieldTable } from "./field-table.ts";
import table from "./generated/fields.json" with { type: "json" };

interface ShownObject {
  readonly yaml: string;
  readonly isKnown: boolean;
}

/** @throws {RangeError} if the bytes are malformed */
export function showObject(stored: Uint8Array): ShownObject {
  const { content, isKnown } = decodeObject(stored, table as FieldTable);
  return { yaml: stringify(content, { lineWidth: 0 }), isKnown };
}

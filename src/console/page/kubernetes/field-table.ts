// The names of the fields of Kubernetes' stored objects. scripts/console-kubernetes-fields.ts writes the table.

export interface FieldTable {
  /** The table's source and attribution. */
  readonly source: string;
  /** Index of the message of an object, by its `apiVersion kind`. */
  readonly kinds: Readonly<Record<string, number>>;
  /** Messages that YAML shows as something other than their fields, by index. */
  readonly special: Readonly<Record<string, SpecialType>>;
  /**
   * The fields of each message as `1name:s,2spec:*17`: number, name, and the type, which is a letter (s string, b
   * bytes, i integer, t boolean, d double) or the index of a message. A `*` before it stands for a list, a `%` for
   * a map from strings, a `!` for a message whose fields are inlined.
   */
  readonly types: readonly string[];
}

type SpecialType =
  | "Time"
  | "MicroTime"
  | "Quantity"
  | "IntOrString"
  | "FieldsV1"
  | "RawExtension"
  | "JSON"
  | "JSONSchemaPropsOrBool"
  | "JSONSchemaPropsOrArray"
  | "JSONSchemaPropsOrStringArray";

export interface Field {
  readonly number: number;
  readonly name: string;
  readonly form: "" | "*" | "%" | "!";
  readonly type: string;
}

export function parseFields(table: FieldTable, type: number): ReadonlyMap<number, Field> {
  const fields = (table.types[type] ?? "").matchAll(/(\d+)([^:,]+):([*%!]?)(\w+)/g);
  return new Map(
    Array.from(fields, ([, number, name, form, type]) => [
      Number(number),
      { number: Number(number), name: name!, form: form as Field["form"], type: type! },
    ]),
  );
}

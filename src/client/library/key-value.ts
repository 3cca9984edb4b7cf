import { isUtf8 } from "node:buffer";
import { inspect } from "node:util";
import type { mvccpb } from "../../wire/protobuf/index.ts";
import { formatLeaseId } from "./bytes.ts";
import type { KeyValue } from "./types.ts";

interface RawFields {
  readonly keyBytes: Buffer;
  readonly valueBytes?: Buffer;
}

/** Logs and JSON show each of key and value once: as a string if it is one, and else as bytes. */
function toPrinted(this: RawFields): object {
  const { keyBytes, valueBytes, ...others } = this;
  return { key: keyBytes, ...(valueBytes && { value: valueBytes }), ...others };
}

const printing: PropertyDescriptor = { value: toPrinted };

/** Bytes that are not UTF-8 have no string. Reading it throws, and a copy of the object lacks it. */
function addString(result: object, name: "key" | "value", bytes: Buffer): void {
  if (isUtf8(bytes)) {
    (result as Record<string, string>)[name] = bytes.toString();
    return;
  }
  Object.defineProperty(result, name, {
    get() {
      throw new TypeError(`The ${name} is not valid UTF-8; use ${name}Bytes`);
    },
  });
}

/** Completes a result with `key`, and with `value` if it has `valueBytes`. It remains a plain object. */
export function withStrings<Fields extends RawFields>(fields: Fields): Fields & Pick<KeyValue, "key" | "value"> {
  addString(fields, "key", fields.keyBytes);
  if (fields.valueBytes !== undefined) addString(fields, "value", fields.valueBytes);
  // Two calls take half as long as one of `defineProperties`.
  Object.defineProperty(fields, "toJSON", printing);
  return Object.defineProperty(fields, inspect.custom, printing) as Fields & Pick<KeyValue, "key" | "value">;
}

export function decodeKeyValue(kv: mvccpb.KeyValue): KeyValue {
  return withStrings({
    keyBytes: kv.key,
    valueBytes: kv.value,
    createRevision: kv.createRevision,
    modRevision: kv.modRevision,
    version: Number(kv.version),
    lease: formatLeaseId(kv.lease),
  });
}

export function toKeyValue(kv: mvccpb.KeyValue | undefined): KeyValue | undefined {
  return kv && decodeKeyValue(kv);
}

import { inspect } from "node:util";
import type { mvccpb } from "../../wire/protobuf/index.ts";
import { decodeUtf8, formatLeaseId } from "./bytes.ts";
import type { KeyValue, LeaseId } from "./types.ts";

/** A key-value pair. Strings are decoded on access. */
export class DecodedKeyValue implements KeyValue {
  readonly keyBytes: Uint8Array;
  readonly valueBytes: Uint8Array;
  readonly createRevision: number;
  readonly modRevision: number;
  readonly version: number;
  readonly lease: LeaseId | undefined;

  constructor(kv: mvccpb.KeyValue) {
    this.keyBytes = kv.key;
    this.valueBytes = kv.value;
    this.createRevision = kv.createRevision;
    this.modRevision = kv.modRevision;
    this.version = Number(kv.version);
    this.lease = formatLeaseId(kv.lease);
  }

  get key(): string {
    return decodeUtf8(this.keyBytes, "key", "keyBytes");
  }

  get value(): string {
    return decodeUtf8(this.valueBytes, "value", "valueBytes");
  }

  /** For `JSON.stringify`: strings where the bytes are valid UTF-8. */
  toJSON(): object {
    const { keyBytes, valueBytes, ...facts } = this;
    return { key: readable(keyBytes), value: readable(valueBytes), ...facts };
  }

  [inspect.custom](): object {
    return this.toJSON();
  }
}

function readable(bytes: Uint8Array): string | Uint8Array {
  try {
    return decodeUtf8(bytes, "", "");
  } catch {
    return bytes;
  }
}

export function toKeyValue(kv: mvccpb.KeyValue | undefined): DecodedKeyValue | undefined {
  return kv === undefined ? undefined : new DecodedKeyValue(kv);
}

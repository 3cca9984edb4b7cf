import { assert } from "../../platform/base/index.ts";
import type { AnyCodec, FieldDescriptor } from "../protobuf/index.ts";

/** A field with its bit in bit sets of the message's fields. */
interface KnownField {
  readonly field: FieldDescriptor;
  readonly bit: number;
  /** The bits of all members of its oneof. */
  readonly oneofBits: number;
}

const known = new WeakMap<AnyCodec, ReadonlyMap<string, KnownField>>();

/** The fields of a message by both names that requests may use: `range_end` and `rangeEnd`. */
export function fieldsByName(codec: AnyCodec): ReadonlyMap<string, KnownField> {
  let names = known.get(codec);
  if (names === undefined) {
    names = indexFieldNames(codec.fields);
    known.set(codec, names);
  }
  return names;
}

function indexFieldNames(fields: readonly FieldDescriptor[]): ReadonlyMap<string, KnownField> {
  assert(fields.length <= 32, "the fields of a message fit a set of bits");
  const bitsWhere = (isIn: (field: FieldDescriptor) => boolean): number =>
    fields.reduce((bits, field, index) => (isIn(field) ? bits | (1 << index) : bits), 0);
  return new Map(
    fields.flatMap((field): [string, KnownField][] => {
      const { oneof } = field;
      const one = {
        field,
        bit: bitsWhere((other) => other === field),
        oneofBits: oneof === undefined ? 0 : bitsWhere((other) => other.oneof === oneof),
      };
      return [
        [jsonName(field), one],
        [field.protoName, one],
      ];
    }),
  );
}

/** Derives the JSON name as protoc does: `range_end` becomes `rangeEnd`, and `peerURLs` is unchanged. */
export function jsonName({ protoName }: FieldDescriptor): string {
  return protoName.replace(/_+([a-z]?)/g, (_, letter: string) => letter.toUpperCase());
}

// Name ::= SEQUENCE OF SET OF SEQUENCE { type OBJECT IDENTIFIER, value string }
import { isUtf8 } from "node:buffer";
import { type DerValue, derTag } from "./der.ts";
import { DerReader } from "./der-reader.ts";

export interface DistinguishedName {
  /** The encoded name, one character per byte. As in Go, two names are equal only if their encodings are. */
  readonly id: string;
  /** The last CN; undefined if there is none. */
  readonly commonName: string | undefined;
}

const commonNameOid = "2.5.4.3";

/** @throws {SyntaxError} */
export function readName(reader: DerReader): DistinguishedName {
  const content = reader.content(derTag.sequence);
  let commonName: string | undefined;
  for (const set of new DerReader(content).all((sets) => sets.enter(derTag.set))) {
    for (const attribute of set.all((attributes) => attributes.enter())) {
      const type = attribute.oid();
      const value = decodeString(attribute.any());
      if (value === undefined) throw new SyntaxError(`the attribute ${type} of a name is not a valid string`);
      if (type === commonNameOid) commonName = value;
    }
  }
  return { id: content.toString("latin1"), commonName };
}

const utf8StringTag = 0x0c;
const bmpStringTag = 0x1e;

/** NumericString, PrintableString (with `*` and `&`, which Go tolerates), T61String and IA5String. */
const alphabets: Readonly<Record<number, RegExp>> = {
  18: /^[\d ]*$/,
  19: /^[A-Za-z\d '()+,./:=?*&-]*$/,
  20: /^/,
  22: /^[^\x80-\xff]*$/,
};

function decodeString({ tag, content }: DerValue): string | undefined {
  if (tag === utf8StringTag) return isUtf8(content) ? content.toString() : undefined;
  if (tag === bmpStringTag) return decodeUcs2(content);
  const text = content.toString("latin1");
  return alphabets[tag]?.test(text) ? text : undefined;
}

function decodeUcs2(content: Buffer): string | undefined {
  if (content.length % 2 !== 0) return undefined;
  const text = Buffer.from(content).swap16().toString("utf16le");
  if (/[\ud800-\udfff\ufdd0-\ufdef\ufffe\uffff]/.test(text)) return undefined;
  return text.endsWith("\0") ? text.slice(0, -1) : text;
}

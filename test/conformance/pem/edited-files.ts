// CA, certificate, key and CRL files as people edit them. Keys are new in every run, but no result depends on their
// bytes.
import { generateKeyPairSync, type KeyObject } from "node:crypto";
import { issueRevocationList } from "../../../src/platform/tls/index.ts";
import { createCa, createEntity } from "../../../src/platform/x509/testing/test-entity.ts";

export interface LoadRequest {
  readonly kind: "blocks" | "ca" | "cert" | "key" | "crl";
  readonly file: Buffer;
  /** The key of a certificate, or the certificate of a key. */
  readonly partner?: Buffer;
}

export interface EditedFile extends LoadRequest {
  readonly edit: string;
  /** The block that is edited. The file has two unless this is `only`. */
  readonly place: "only" | "first" | "second";
}

export function formatPem(label: string, der: Buffer): string {
  return `-----BEGIN ${label}-----\n${der.toString("base64").replace(/.{1,64}/g, "$&\n")}-----END ${label}-----\n`;
}

const labelOf = (pem: string): string => /BEGIN (.*?)-/.exec(pem)![1]!;
const derOf = (pem: string): Buffer => Buffer.from(pem.replace(/-----.*/g, ""), "base64");
const prefixed = (prefix: string) => (pem: string) => pem.replace(/^(?=.)/gm, prefix);
/** What `openssl x509 -addreject clientAuth -trustout` appends. */
const rejectsClientAuth = Buffer.from("300ca00a06082b06010505070302", "hex");

const edits: Readonly<Record<string, (pem: string) => string | Buffer>> = {
  unchanged: (pem) => pem,
  "commented out with #": prefixed("#"),
  "commented out with # and a space": prefixed("# "),
  "commented out with //": prefixed("// "),
  "commented out with ;": prefixed(";"),
  "quoted in a mail": prefixed("> "),
  "indented with spaces": prefixed("    "),
  "indented with a tab": prefixed("\t"),
  "BEGIN commented out": (pem) => `#${pem}`,
  "END commented out": (pem) => pem.replace("-----END", "#-----END"),
  "data commented out": (pem) => pem.replace(/^(?=[^-\n])/gm, "#"),
  "data indented": (pem) => pem.replace(/^(?=[^-\n])/gm, "  "),
  "BEGIN removed": (pem) => pem.replace(/.*\n/, ""),
  "END removed": (pem) => pem.replace(/-----END.*\n/, ""),
  "a dash removed": (pem) => pem.slice(1),
  "a dash added": (pem) => `-${pem}`,
  "a note after BEGIN": (pem) => pem.replace("\n", " retired\n"),
  "a note after END": (pem) => pem.replace(/\n$/, " retired\n"),
  "a note in the data": (pem) => pem.replace("\n", "\n# retired\n"),
  "a header": (pem) => pem.replace("\n", "\nComment: mine\n\n"),
  "a header after the data": (pem) => pem.replace("-----END", "Comment: mine\n-----END"),
  "text around": (pem) => `Bag Attributes\n  friendlyName: é\n${pem}\n# the end\n`,
  "in quotes": (pem) => `"${pem.trimEnd()}"\n`,
  "escaped newlines": (pem) => `${pem.replaceAll("\n", "\\n")}\n`,
  "newlines as spaces": (pem) => `${pem.replaceAll("\n", " ")}\n`,
  "data in one line": (pem) => pem.replace(/([^-])\n(?!-)/g, "$1"),
  "empty lines": (pem) => pem.replaceAll("\n", "\n\n"),
  "trailing blanks": (pem) => pem.replaceAll("\n", " \t\n"),
  "no last newline": (pem) => pem.trimEnd(),
  CRLF: (pem) => pem.replaceAll("\n", "\r\n"),
  CR: (pem) => pem.replaceAll("\n", "\r"),
  "a no-break space": (pem) => pem.replace("\n", "\n\u00a0"),
  "a character removed": (pem) => pem.replace(/\n./, "\n"),
  "a line removed": (pem) => pem.replace(/\n.*/, ""),
  "lower-case markers": (pem) => pem.replace(/-----.*/g, (marker) => marker.toLowerCase()),
  "another label at END": (pem) => pem.replace("END ", "END OLD "),
  "another label": (pem) => pem.replace(/(BEGIN|END) /g, "$1 OLD"),
  "trust settings": (pem) => formatPem(`TRUSTED ${labelOf(pem)}`, Buffer.concat([derOf(pem), rejectsClientAuth])),
  "another block before": (pem) => formatPem("EC PARAMETERS", Buffer.from("06052b81040022", "hex")) + pem,
  "a byte order mark": (pem) => `\ufeff${pem}`,
};

/** These apply to a whole file. */
const encodings: typeof edits = {
  "UTF-16": (pem) => Buffer.from(`\ufeff${pem}`, "utf16le"),
  DER: derOf,
};

export function listEditedFiles(): EditedFile[] {
  const [one, two] = [createCa("one"), createCa("two")];
  const leaf = createEntity("leaf", { issuer: one });
  const formatKey = (key: KeyObject) => key.export({ type: "pkcs8", format: "pem" }).toString();
  const formatCrl = (serialNumber: string) => {
    const at = new Date(0);
    const request = { revoked: [{ serialNumber, at }], number: 1, from: at, nextUpdate: at };
    return formatPem("X509 CRL", issueRevocationList({ certificate: one.x509, privateKey: one.privateKey }, request));
  };
  const [cert, key] = [leaf.x509.toString(), formatKey(leaf.privateKey)];
  const oldKey = formatKey(generateKeyPairSync("ec", { namedCurve: "P-256" }).privateKey);
  const originals = [
    { kind: "ca", only: `${one.x509}`, first: `${one.x509}`, second: `${two.x509}`, partner: "" },
    { kind: "cert", only: cert, first: cert, second: `${one.x509}`, partner: key },
    // The first key applies, so the pair matches only if the edit disables it.
    { kind: "key", only: key, first: oldKey, second: key, partner: cert },
    { kind: "crl", only: formatCrl("A1"), first: formatCrl("A1"), second: formatCrl("B2"), partner: "" },
  ] as const;
  return originals.flatMap(({ kind, only, first, second, partner }) => {
    const create = (edit: string, place: EditedFile["place"], parts: readonly (string | Buffer)[]): EditedFile => {
      const file = Buffer.concat(parts.map((part) => Buffer.from(part)));
      return { kind, edit, place, file, partner: Buffer.from(partner) };
    };
    return [
      ...Object.entries({ ...edits, ...encodings }).map(([edit, apply]) => create(edit, "only", [apply(only)])),
      ...Object.entries(edits).flatMap(([edit, apply]) => [
        create(edit, "first", [apply(first), second]),
        create(edit, "second", [first, apply(second)]),
      ]),
    ];
  });
}

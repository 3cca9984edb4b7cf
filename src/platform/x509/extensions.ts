// The extensions of a certificate (RFC 5280, 4.2) that Go understands. It rejects a certificate if one of them is
// malformed, even one that verification does not use.
//
//   Extension ::= SEQUENCE { id OBJECT IDENTIFIER, critical BOOLEAN DEFAULT FALSE, value OCTET STRING }
import { derTag } from "./der.ts";
import type { DerReader } from "./der-reader.ts";
import { type AlternativeNames, generalNameTag, readGeneralNames } from "./general-names.ts";
import { type NameConstraints, readNameConstraints } from "./name-constraints.ts";
import { parseUriHost } from "./name-syntax.ts";

/** The parsed extensions. A policy is represented by its encoded object identifier in hexadecimal. */
export interface Extensions {
  readonly basicConstraints?: { readonly isCa: boolean; readonly pathLengthMax: number };
  /** True if the key usage forbids signing certificates. A key usage with no bits set forbids nothing. */
  readonly lacksCertSign?: boolean;
  readonly extendedKeyUsages?: readonly string[];
  readonly sans?: AlternativeNames;
  readonly subjectKeyId?: string;
  readonly authorityKeyId?: string;
  readonly nameConstraints?: NameConstraints;
  readonly policies?: readonly string[];
  readonly policyMappings?: readonly (readonly [issuerPolicy: string, subjectPolicy: string])[];
  readonly requireExplicitPolicy?: number;
  readonly inhibitPolicyMapping?: number;
  readonly inhibitAnyPolicy?: number;
  /** The identifier of a critical extension that is not understood, or not completely. */
  readonly unhandledCritical?: string;
}

interface ExtensionReader {
  readonly name: string;
  readonly mustNotBeCritical?: true;
  read(value: DerReader): Extensions & { readonly isPartial?: boolean };
}

const readers: Readonly<Record<string, ExtensionReader>> = {
  "2.5.29.14": {
    name: "subjectKeyIdentifier",
    mustNotBeCritical: true,
    read: (value) => ({ subjectKeyId: value.content(derTag.octetString).toString("hex") }),
  },
  "2.5.29.15": { name: "keyUsage", read: readKeyUsage },
  "2.5.29.17": { name: "subjectAltName", read: readSans },
  "2.5.29.19": { name: "basicConstraints", read: readBasicConstraints },
  "2.5.29.30": {
    name: "nameConstraints",
    read(value) {
      const nameConstraints = readNameConstraints(value);
      return { nameConstraints, isPartial: nameConstraints.permitted.others + nameConstraints.excluded.others > 0 };
    },
  },
  "2.5.29.31": { name: "crlDistributionPoints", read: checkDistributionPoints },
  "2.5.29.32": { name: "certificatePolicies", read: readPolicies },
  "2.5.29.33": {
    name: "policyMappings",
    read: (value) => ({ policyMappings: value.enter().all((mappings) => readMapping(mappings.enter())) }),
  },
  "2.5.29.35": {
    name: "authorityKeyIdentifier",
    mustNotBeCritical: true,
    read: (value) => ({ authorityKeyId: value.enter().optional(0x80)?.toString("hex") ?? "" }),
  },
  "2.5.29.36": {
    name: "policyConstraints",
    read(value) {
      const reader = value.enter();
      return {
        ...(reader.isNext(0x80) && { requireExplicitPolicy: reader.count(0x80) }),
        ...(reader.isNext(0x81) && { inhibitPolicyMapping: reader.count(0x81) }),
      };
    },
  },
  "2.5.29.37": {
    name: "extendedKeyUsage",
    read: (value) => ({ extendedKeyUsages: value.enter().all((usages) => usages.oid()) }),
  },
  "2.5.29.54": { name: "inhibitAnyPolicy", read: (value) => ({ inhibitAnyPolicy: value.count() }) },
  "1.3.6.1.5.5.7.1.1": { name: "authorityInfoAccess", mustNotBeCritical: true, read: checkInfoAccess },
};

/** @throws {SyntaxError} that names the extension */
export function readExtensions(list: DerReader): Extensions {
  const found: Extensions = {};
  const seen = new Set<string>();
  for (const extension of list.all((extensions) => extensions.enter())) {
    const id = extension.oid();
    const isCritical = extension.flag();
    const value = extension.enter(derTag.octetString);
    const reader = readers[id];
    const name = reader?.name ?? id;
    if (seen.has(id)) throw new SyntaxError(`the extension ${name} occurs twice`);
    if (isCritical && reader?.mustNotBeCritical) throw new SyntaxError(`the extension ${name} must not be critical`);
    seen.add(id);
    try {
      const { isPartial, ...fields } = reader?.read(value) ?? { isPartial: true };
      Object.assign(found, fields, isCritical && isPartial && { unhandledCritical: name });
    } catch (cause) {
      throw cause instanceof SyntaxError ? new SyntaxError(`invalid ${name}: ${cause.message}`, { cause }) : cause;
    }
  }
  return found;
}

/** KeyUsage has nine bits, starting at the most significant bit of the first byte. keyCertSign is the sixth. */
function readKeyUsage(value: DerReader): Extensions {
  const [first = 0, second = 0] = value.bits().bytes;
  return { lacksCertSign: (first !== 0 || second >= 0x80) && (first & 0x04) === 0 };
}

function readBasicConstraints(value: DerReader): Extensions {
  const reader = value.enter();
  const isCa = reader.flag();
  const pathLengthMax = reader.isNext(derTag.integer) ? reader.count() : Number.POSITIVE_INFINITY;
  if (pathLengthMax < 0) throw new SyntaxError("negative path length");
  return { basicConstraints: { isCa, pathLengthMax } };
}

function readSans(value: DerReader): ReturnType<ExtensionReader["read"]> {
  const values = value.enter().all((names) => names.any());
  const { others, ...sans } = readGeneralNames(values);
  if (sans.ipAddresses.some(({ length }) => length !== 4 && length !== 16)) throw new SyntaxError("invalid IP address");
  for (const uri of sans.uris) parseUriHost(uri);
  return { sans, isPartial: others === values.length };
}

function readPolicies(value: DerReader): Extensions {
  const policies = value.enter().all((list) => list.enter().rawOid().toString("hex"));
  if (new Set(policies).size < policies.length) throw new SyntaxError("a policy occurs twice");
  return { policies };
}

function readMapping(mapping: DerReader): readonly [string, string] {
  const read = () => mapping.content(derTag.objectIdentifier).toString("hex");
  return [read(), read()];
}

/** SEQUENCE OF SEQUENCE { [0] { fullName [0] GeneralNames } OPTIONAL, ... } */
function checkDistributionPoints(value: DerReader): Extensions {
  for (const point of value.enter().all((points) => points.enter())) {
    if (!point.isNext(0xa0)) continue;
    const names = point.enter(0xa0).enter(0xa0);
    while (names.isNext(generalNameTag.uri)) names.any();
  }
  return {};
}

/** SEQUENCE OF SEQUENCE { method OBJECT IDENTIFIER, location GeneralName } */
function checkInfoAccess(value: DerReader): Extensions {
  for (const access of value.enter().all((list) => list.enter())) {
    access.oid();
    access.optional(generalNameTag.uri);
  }
  return {};
}

// GeneralName ::= CHOICE { rfc822Name [1], dNSName [2], uniformResourceIdentifier [6], iPAddress [7], ... }
import type { DerValue } from "./der.ts";
import type { HostNames } from "./host-names.ts";

export interface AlternativeNames extends HostNames {
  readonly emails: readonly string[];
  readonly uris: readonly string[];
}

export interface GeneralNames extends AlternativeNames {
  /** The number of names of other kinds, such as directory names. */
  readonly others: number;
}

export const generalNameTag = { email: 0x81, dns: 0x82, uri: 0x86, ip: 0x87 } as const;

/** @throws {SyntaxError} */
export function readGeneralNames(values: readonly DerValue[]): GeneralNames {
  const select = (wanted: number) => values.filter(({ tag }) => tag === wanted).map(({ content }) => content);
  const [emails, dnsNames, uris] = [generalNameTag.email, generalNameTag.dns, generalNameTag.uri].map((tag) =>
    select(tag).map(decodeAscii),
  ) as [string[], string[], string[]];
  const ipAddresses = select(generalNameTag.ip);
  const others = values.length - emails.length - dnsNames.length - uris.length - ipAddresses.length;
  return { emails, dnsNames, uris, ipAddresses, others };
}

function decodeAscii(content: Buffer): string {
  if (content.some((byte) => byte >= 0x80)) throw new SyntaxError("a name is not ASCII");
  return content.toString("latin1");
}

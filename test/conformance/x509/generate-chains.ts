// Certificate chains from a seed. Keys are new in every run, but no verdict depends on their bytes.
import { X509Certificate } from "node:crypto";
import { SeededRandom } from "../../../src/platform/base/testing/seeded-random.ts";
import { encodeDer } from "../../../src/platform/x509/index.ts";
import {
  basicConstraints,
  type CertificateFields,
  commonName,
  extension,
  generalName,
  integer,
  keyUsage,
  oid,
  sans,
  sequence,
  text,
  writeCertificate,
} from "../../../src/platform/x509/testing/write-certificate.ts";
import * as parts from "./chain-parts.ts";

export interface GeneratedChain {
  readonly presented: readonly Buffer[];
  readonly trusted: readonly Buffer[];
  /** Empty if a client presents the chain. */
  readonly host: string;
  readonly nowMs: number;
}

interface Entity {
  readonly name: Buffer;
  readonly key: parts.TestKey;
  readonly keyId: string;
}

/** What a chain varies most. With everything unusual at once, nearly every chain would be rejected. */
const topics = [
  "subjects",
  "keys",
  "usages",
  "paths",
  "validity",
  "hosts",
  "constraints",
  "policies",
  "encoding",
  "bundles",
] as const;
type Topic = (typeof topics)[number];

const [permittedTag, excludedTag] = [0xa0, 0xa1];

export function generateChains(seed: number, count: number): GeneratedChain[] {
  const keys = parts.createKeys();
  const random = new SeededRandom(seed);
  return Array.from({ length: count }, (_, at) => new ChainMaker(random, keys, topics[at % topics.length]!).make());
}

class ChainMaker {
  readonly #random: SeededRandom;
  readonly #keys: ReturnType<typeof parts.createKeys>;
  readonly #topic: Topic;

  constructor(random: SeededRandom, keys: ReturnType<typeof parts.createKeys>, topic: Topic) {
    this.#random = random;
    this.#keys = keys;
    this.#topic = topic;
  }

  make(): GeneratedChain {
    const depth =
      this.#varies("paths", 70) || this.#varies("policies", 80) ? 2 + this.#below(3) : this.#pick([0, 1, 1, 1, 2, 2]);
    const entities = Array.from({ length: depth + 1 }, (_, at) => this.#entity(`ca ${at}`));
    const [san, host] = this.#pick(parts.usualHosts);
    const names = [...(this.#varies("hosts", 40) ? [] : [san]), ...this.#otherSans()];
    // From the root to the leaf.
    const chain = entities.map((entity, at) =>
      this.#certificate(entity, entities[at - 1] ?? entity, at === depth ? names : undefined),
    );
    const cas = chain.slice(0, -1);
    const others = cas.flatMap((_, at) => (this.#varies("bundles", 60) ? this.#variants(entities, at) : []));
    const trusted = this.#varies("bundles", 50)
      ? this.#some([...chain, ...others])
      : [chain[0]!, ...this.#some(others)];
    const sent = this.#varies("bundles", 60)
      ? this.#some([...chain, ...cas, ...others], 70)
      : cas.slice(this.#below(2)).reverse();
    return {
      presented: [chain.at(-1)!, ...sent],
      trusted: this.#some(trusted, 100),
      host: this.#varies("hosts", 50) ? this.#pick(parts.otherHosts) : this.#pick(["", host]),
      nowMs: parts.nowMs,
    };
  }

  /** Another certificate for a CA: renewed, cross-signed, for another key, or so many that the search ends. */
  #variants(entities: readonly Entity[], at: number): Buffer[] {
    const entity = entities[at]!;
    const issuer = this.#pick([entities[at - 1] ?? entity, this.#pick(entities), this.#entity("other")]);
    const count = this.#below(40) === 0 ? this.#pick([5, 20, 200]) : 1;
    const subject = this.#pick([entity, entity, { ...entity, key: this.#pick(this.#keys.usual) }]);
    return Array.from({ length: count }, () => this.#certificate(subject, issuer));
  }

  #entity(name: string): Entity {
    return {
      name: this.#varies("subjects", 50)
        ? this.#pick([commonName("ca"), this.#pick(parts.unusualNames)])
        : commonName(name),
      key: this.#pick(this.#varies("keys", 40) ? this.#keys.unusual : this.#keys.usual),
      keyId: name,
    };
  }

  /** @param names - The SANs of a leaf; undefined for a CA. */
  #certificate(subject: Entity, issuer: Entity, names?: readonly string[]): Buffer {
    const fields: CertificateFields = {
      subject: subject.name,
      issuer: this.#varies("subjects", 8) ? this.#pick(parts.unusualNames) : issuer.name,
      publicKeyInfo: subject.key.publicKeyInfo,
      signingKey: (this.#varies("keys", 4) ? this.#pick(this.#keys.usual) : issuer.key).privateKey,
      version: this.#varies("paths", 12) ? this.#pick([1, 1, 2, 4]) : 3,
      serial: this.#varies("encoding", 8) ? this.#pick([0, -1]) : 1 + this.#below(127),
      ...(this.#varies("validity", 40) && { validity: this.#pick(parts.unusualValidities) }),
      ...(this.#varies("bundles", 10) && { validity: parts.unusualValidities[0]! }),
    };
    const extensions = [
      ...this.#keyIds(subject, issuer),
      ...(names === undefined ? this.#caExtensions() : this.#leafExtensions(names)),
      ...this.#policyExtensions(),
      ...(this.#varies("usages", 35) ? [extension("2.5.29.37", sequence(...this.#some(parts.usages).map(oid)))] : []),
      ...(this.#varies("encoding", 30) ? [this.#pick(parts.unusualExtensions)] : []),
    ];
    const complete = { ...fields, ...this.#signature(fields.signingKey.asymmetricKeyType) };
    const der = writeCertificate({ ...complete, extensions: this.#damage(extensions) });
    // OpenSSL ends the handshake for a certificate that it cannot decode, so the verifier never sees one.
    return isDecodable(der) ? der : this.#certificate(this.#entity("substitute"), this.#entity("substitute"), names);
  }

  #signature(keyType: string | undefined): Partial<CertificateFields> {
    if (!this.#varies("keys", 30)) return {};
    if (keyType !== "rsa") return { hash: this.#pick(["sha1", "sha224", "sha384", "sha512"] as const) };
    return this.#pick<Partial<CertificateFields>>([
      ...(["md5", "sha1", "sha224", "sha512"] as const).map((hash) => ({ hash })),
      ...[20, 32, 32].map((saltBytes) => ({ saltBytes })),
      { hash: "sha384", saltBytes: 48 },
    ]);
  }

  #keyIds(subject: Entity, issuer: Entity): Buffer[] {
    const choose = (id: string) => this.#pick([id, id, undefined, this.#varies("subjects", 100) ? "wrong" : undefined]);
    const [own, above] = [choose(subject.keyId), choose(issuer.keyId)];
    return [
      ...(own === undefined ? [] : [extension("2.5.29.14", text(0x04, own))]),
      ...(above === undefined ? [] : [extension("2.5.29.35", sequence(text(0x80, above)))]),
    ];
  }

  #caExtensions(): Buffer[] {
    const pathLength = this.#varies("paths", 35) ? this.#pick([-1, 0, 0, 1, 1, 2, 3]) : undefined;
    const constraints = this.#varies("paths", 8)
      ? this.#some([basicConstraints(false)])
      : [basicConstraints(true, pathLength)];
    return [
      ...constraints,
      ...this.#some([keyUsage(this.#varies("usages", 20) ? this.#pick([0, 0x02, 0x80]) : 0x06)]),
      ...(this.#varies("subjects", 25) || this.#varies("constraints", 15) ? [sans([this.#pick(parts.otherSans)])] : []),
      ...(this.#varies("constraints", 70) ? [this.#nameConstraints()] : []),
    ];
  }

  #leafExtensions(names: readonly string[]): Buffer[] {
    return [
      ...this.#some([basicConstraints(this.#below(4) === 0), keyUsage(this.#pick([0xa0, 0x30, 0x04, 0]))]),
      ...(names.length > 0 || this.#below(2) === 0 ? [sans(names, this.#below(3) === 0)] : []),
    ];
  }

  #otherSans(): string[] {
    const count = this.#varies("hosts", 90) || this.#varies("constraints", 60) ? 1 + this.#below(2) : 0;
    return Array.from({ length: count }, () => this.#pick(parts.otherSans));
  }

  #nameConstraints(): Buffer {
    const subtrees = (tag: number, count: number) => {
      const pick = () => this.#pick(this.#below(12) === 0 ? parts.unusualConstraints : parts.usualConstraints);
      const names = Array.from({ length: count }, () => sequence(generalName(pick())));
      const isIrregular = tag === permittedTag && this.#below(4) === 0;
      if (isIrregular) names.push(...this.#some(parts.irregularNetworks).map((name) => sequence(generalName(name))));
      return names.length === 0 ? [] : [encodeDer(tag, ...names)];
    };
    const value = sequence(...subtrees(permittedTag, this.#below(5)), ...subtrees(excludedTag, this.#below(3)));
    return extension("2.5.29.30", value, this.#below(2) === 0);
  }

  #policyExtensions(): Buffer[] {
    const policy = () =>
      oid(this.#pick([...parts.policies.slice(0, 3), ...parts.policies.slice(0, 3), ...parts.policies]));
    const limit = (tag: number) => integer(this.#pick([0, 0, 1, 2]), tag);
    const makers = [
      [90, () => extension("2.5.29.32", sequence(...this.#some(parts.policies, 60).map((id) => sequence(oid(id)))))],
      [35, () => extension("2.5.29.33", sequence(...[0, 1].map(() => sequence(policy(), policy()))), true)],
      [60, () => extension("2.5.29.36", sequence(...[0x80, 0x81].filter(() => this.#below(3) > 0).map(limit)), true)],
      [25, () => extension("2.5.29.54", limit(0x02), true)],
    ] as const;
    return makers.flatMap(([percent, make]) => (this.#varies("policies", percent) ? [make()] : []));
  }

  /** Repeats an extension, or changes one of its last bytes. */
  #damage(extensions: readonly Buffer[]): readonly Buffer[] {
    if (extensions.length === 0 || !this.#varies("encoding", 25)) return extensions;
    const chosen = this.#pick(extensions);
    if (this.#below(8) === 0) return [...extensions, chosen];
    const changed = Buffer.from(chosen);
    const at = changed.length - 1 - this.#below(Math.max(1, changed.length - 9));
    changed[at] = this.#pick([0, 1, 0x80, 0xff, changed[at]! + 1, changed[at]! - 1]);
    return extensions.map((other) => (other === chosen ? changed : other));
  }

  /** With this probability in chains about the topic, and with a twentieth of it in the others. */
  #varies(topic: Topic, percent: number): boolean {
    return this.#below(topic === this.#topic ? 100 : 2_000) < percent;
  }

  #below(bound: number): number {
    return this.#random.below(bound);
  }

  #pick<T>(choices: readonly T[]): T {
    return choices[this.#below(choices.length)]!;
  }

  /** A subset, in random order. */
  #some<T>(choices: readonly T[], percent = 50): T[] {
    const chosen: T[] = [];
    for (const choice of choices)
      if (this.#below(100) < percent) chosen.splice(this.#below(chosen.length + 1), 0, choice);
    return chosen;
  }
}

function isDecodable(der: Buffer): boolean {
  try {
    return new X509Certificate(der).raw.equals(der);
  } catch {
    return false;
  }
}

// Which proxies a member has heard from. A proxy describes itself in a header field of each request for a report:
//
//   etcd-proxy: <name> <version> [<end of its certificate, in milliseconds since 1970>]
//
// Any client can send that field, so it grants nothing.
import type { Clock } from "./ports.ts";

export const proxyField = "etcd-proxy";

/**
 * This path is served on the peer port, so that clients cannot list the proxies. It returns `ProxyContact[]` as JSON.
 */
export const proxyContactsPath = "/appliance/proxies";

/** With the lengths in `fieldPattern`, this limits the table to about 8 MiB. The oldest contact is dropped. */
export const proxyContactsMax = 16_384;
const fieldPattern = /^([\w.-]{1,128}) ([\w.+-]{1,32})(?: (\d{1,15}))?$/;
const listedClonesMax = 8;

interface ProxyDescription {
  readonly name: string;
  readonly version: string;
  readonly certificateEndMs: number | undefined;
}

export interface ProxyContact extends ProxyDescription {
  /** The proxy's address, including its port. */
  readonly remoteAddress: string;
  readonly agoMs: number;
  /** The user in its verified certificate. It and `clones` are absent without one. */
  readonly hostUser?: string | null;
  /** The addresses of all proxies that use this machine's certificate, if there are several. */
  readonly clones?: readonly string[];
}

interface Sender {
  readonly remoteAddress: string;
  /** From its verified certificate. */
  readonly proxy?: { readonly host: string; readonly user: string | undefined } | undefined;
  /** Differs between the processes of proxies. Addresses may not, behind NAT. */
  readonly processId?: string | undefined;
}

export function formatProxyField({ name, version, certificateEndMs }: ProxyDescription): string {
  return `${name.replace(/[^\w.-]/g, "_").slice(0, 128)} ${version} ${certificateEndMs ?? ""}`.trimEnd();
}

interface Contact extends ProxyDescription, Sender {
  /** Shared by the successive contacts of a proxy, whose streams may overlap. */
  readonly presence: { atMs: number; streams: number };
}

export class ProxyContacts {
  readonly #clock: Pick<Clock, "monotonicMs">;
  /** The contacts by proxy name, with the least recent first. */
  readonly #contacts = new Map<string, Contact>();
  /** The open streams of proxies with a certificate, by its machine. */
  readonly #streams = new Map<string, Set<Contact>>();

  constructor(clock: Pick<Clock, "monotonicMs">) {
    this.#clock = clock;
  }

  /** Ignores a missing or malformed field. */
  record(field: string | undefined, sender: Sender): void {
    this.hold(field, sender)();
  }

  /** Like `record`, but the proxy counts as just heard from until the returned function is called. */
  hold(field: string | undefined, sender: Sender): () => void {
    const [, name, version, end] = fieldPattern.exec(field ?? "") ?? [];
    if (name === undefined || version === undefined) return () => {};
    const certificateEndMs = end === undefined ? undefined : Number(end);
    const presence = this.#contacts.get(name)?.presence ?? { atMs: 0, streams: 0 };
    this.#contacts.delete(name);
    const { remoteAddress, proxy, processId } = sender;
    const contact = { name, version, certificateEndMs, remoteAddress, proxy, processId, presence };
    this.#contacts.set(name, contact);
    if (this.#contacts.size > proxyContactsMax) this.#contacts.delete(this.#contacts.keys().next().value!);
    presence.streams++;
    const streams = proxy && (this.#streams.get(proxy.host) ?? new Set<Contact>());
    if (streams) this.#streams.set(proxy.host, streams.add(contact));
    return () => {
      if (streams?.delete(contact) && streams.size === 0) this.#streams.delete(proxy!.host);
      presence.streams--;
      presence.atMs = this.#clock.monotonicMs();
    };
  }

  list(): ProxyContact[] {
    const nowMs = this.#clock.monotonicMs();
    return [...this.#contacts.values()].map(({ presence, name, version, certificateEndMs, remoteAddress, proxy }) => {
      const agoMs = presence.streams > 0 ? 0 : Math.round(nowMs - presence.atMs);
      const verified = proxy && { hostUser: proxy.user ?? null, clones: listClones(this.#streams.get(proxy.host)) };
      return { name, version, certificateEndMs, remoteAddress, agoMs, ...verified };
    });
  }

  /** The number of machines whose certificate several proxies use now. */
  countCloned(): number {
    return this.#streams.values().reduce((count, streams) => count + Number(listClones(streams).length > 0), 0);
  }
}

function listClones(streams: ReadonlySet<Contact> | undefined): string[] {
  if (streams === undefined || streams.size < 2) return [];
  const addresses = new Map<string | undefined, string>();
  for (const { processId, remoteAddress } of streams) {
    if (addresses.set(processId, remoteAddress).size === listedClonesMax) break;
  }
  return addresses.size < 2 ? [] : [...addresses.values()];
}

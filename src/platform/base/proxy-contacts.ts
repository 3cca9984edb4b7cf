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

interface ProxyDescription {
  readonly name: string;
  readonly version: string;
  readonly certificateEndMs: number | undefined;
}

export interface ProxyContact extends ProxyDescription {
  /** The proxy's address, including its port. */
  readonly remoteAddress: string;
  readonly agoMs: number;
}

export function formatProxyField({ name, version, certificateEndMs }: ProxyDescription): string {
  return `${name.replace(/[^\w.-]/g, "_").slice(0, 128)} ${version} ${certificateEndMs ?? ""}`.trimEnd();
}

interface Contact extends ProxyDescription {
  readonly remoteAddress: string;
  /** Shared by the successive contacts of a proxy, whose streams may overlap. */
  readonly presence: { atMs: number; streams: number };
}

export class ProxyContacts {
  readonly #clock: Pick<Clock, "monotonicMs">;
  /** The contacts by proxy name, with the least recent first. */
  readonly #contacts = new Map<string, Contact>();

  constructor(clock: Pick<Clock, "monotonicMs">) {
    this.#clock = clock;
  }

  /** Ignores a missing or malformed field. */
  record(field: string | undefined, remoteAddress: string): void {
    this.hold(field, remoteAddress)();
  }

  /** Like `record`, but the proxy counts as just heard from until the returned function is called. */
  hold(field: string | undefined, remoteAddress: string): () => void {
    const [, name, version, end] = fieldPattern.exec(field ?? "") ?? [];
    if (name === undefined || version === undefined) return () => {};
    const certificateEndMs = end === undefined ? undefined : Number(end);
    const presence = this.#contacts.get(name)?.presence ?? { atMs: 0, streams: 0 };
    this.#contacts.delete(name);
    this.#contacts.set(name, { name, version, certificateEndMs, remoteAddress, presence });
    if (this.#contacts.size > proxyContactsMax) this.#contacts.delete(this.#contacts.keys().next().value!);
    presence.streams++;
    return () => {
      presence.streams--;
      presence.atMs = this.#clock.monotonicMs();
    };
  }

  list(): ProxyContact[] {
    const nowMs = this.#clock.monotonicMs();
    return [...this.#contacts.values()].map(({ presence, name, version, certificateEndMs, remoteAddress }) => {
      const agoMs = presence.streams > 0 ? 0 : Math.round(nowMs - presence.atMs);
      return { name, version, certificateEndMs, remoteAddress, agoMs };
    });
  }
}

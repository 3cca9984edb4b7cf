// Which proxies a member has heard from. A proxy describes itself in a header field of each probe:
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

/** With the lengths in `fieldPattern`, this limits the table to about 2 MiB. The oldest contact is dropped. */
export const proxyContactsMax = 4_096;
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

export class ProxyContacts {
  readonly #clock: Pick<Clock, "monotonicMs">;
  /** The contacts by proxy name, with the least recent first. */
  readonly #contacts = new Map<string, ProxyDescription & { readonly remoteAddress: string; readonly atMs: number }>();

  constructor(clock: Pick<Clock, "monotonicMs">) {
    this.#clock = clock;
  }

  /** Ignores a missing or malformed field. */
  record(field: string | undefined, remoteAddress: string): void {
    const [, name, version, end] = fieldPattern.exec(field ?? "") ?? [];
    if (name === undefined || version === undefined) return;
    const certificateEndMs = end === undefined ? undefined : Number(end);
    this.#contacts.delete(name);
    this.#contacts.set(name, { name, version, certificateEndMs, remoteAddress, atMs: this.#clock.monotonicMs() });
    if (this.#contacts.size > proxyContactsMax) this.#contacts.delete(this.#contacts.keys().next().value!);
  }

  list(): ProxyContact[] {
    const nowMs = this.#clock.monotonicMs();
    return [...this.#contacts.values()].map(({ atMs, ...description }) => ({
      ...description,
      agoMs: Math.round(nowMs - atMs),
    }));
  }
}

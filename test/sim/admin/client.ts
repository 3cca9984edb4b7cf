// The real client of a command, on a simulated connection.
import { Client } from "../../../src/client/core/index.ts";
import type { ClientOptions } from "../../../src/client/light/index.ts";
import { notConnectedError } from "../../../src/client/policy/index.ts";
import { findCommonName } from "../../../src/platform/x509/index.ts";
import { SimulatedConnection } from "../proxies/connection.ts";
import type { Process } from "../proxies/world.ts";
import { listenerOf } from "./client-port.ts";
import type { Host } from "./host.ts";
import type { Site } from "./site.ts";
import { loadCertificate, shakeHands } from "./tls.ts";

/** As for the real client, an endpoint without a scheme has TLS if there are options for it. */
export function toUrl(endpoint: string, { tls }: ClientOptions): string {
  return endpoint.includes("://") ? endpoint : `${tls === undefined ? "http" : "https"}://${endpoint}`;
}

/** The machine that serves clients at this URL. */
export function findServer(site: Site, url: string): Host | undefined {
  const host = site.at(new URL(url).hostname);
  return host?.isServing && !host.rejectsClients && host.listensAt(url, "listenClientUrls") ? host : undefined;
}

export function openClient(site: Site, process: Process, options: ClientOptions): Client {
  const { clock, fraction } = process;
  const deps = { monotonicMs: () => clock.monotonicMs(), after: clock.after.bind(clock), fraction };
  const dial = async ({ text }: { readonly text: string }) => {
    await process.incarnation.sleep(1);
    const url = toUrl(text, options);
    const [host, isSecure] = [findServer(site, url), url.startsWith("https:")];
    if (host === undefined || (isSecure && !shakeHands(options.tls ?? {}, host.tls, new URL(url).hostname))) {
      throw notConnectedError(text);
    }
    const isRoot = isSecure && findCommonName(loadCertificate(options.tls!.certFile)!) === "root";
    return SimulatedConnection.dial({ ...process, dial: () => process.dial(listenerOf(host.directory, isRoot)) }, text);
  };
  return new Client({ ...options, deps, dial });
}

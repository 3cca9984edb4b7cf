// HTTP requests to the client and peer URLs of a member.

import type { X509Certificate } from "node:crypto";
import type { ClientOptions } from "../client/light/index.ts";
import { findMachineId, parseSans } from "../platform/tls/index.ts";
import { system } from "./system.ts";

/** This limit is far above the size of the largest page that a server sends. */
const pageBytesMax = 16 * 1024 * 1024;

export interface Page {
  readonly status: number;
  readonly text: string;
  /** The server's clock, in whole seconds; undefined if it does not send it. */
  readonly date: Date | undefined;
  /** The server's certificate; undefined without TLS. */
  readonly certificate: ServerCertificate | undefined;
  /** The cluster ID in lower-case hex, in responses from a peer address. */
  readonly clusterId: string | undefined;
  /** Whether the server lets web pages of all origins read the response. */
  readonly allowsAnyOrigin: boolean;
}

interface ServerCertificate {
  readonly end: Date;
  /** The SANs. */
  readonly hosts: readonly string[];
  readonly serialNumber: string;
  readonly machineId: string | undefined;
}

/** Sends a GET request to the first endpoint of the options. @throws {Error} */
export async function fetchPage(
  options: ClientOptions,
  { path, timeoutMs }: { readonly path: string; readonly timeoutMs: number },
): Promise<Page> {
  const request = { path, timeoutMs, bodyBytesMax: pageBytesMax };
  const { status, text, headers, certificate } = await system().httpGet(options, request);
  const { date, "x-etcd-cluster-id": clusterId } = headers;
  return {
    status,
    text,
    date: date === undefined ? undefined : new Date(date),
    certificate: certificate && describeCertificate(certificate),
    clusterId: typeof clusterId === "string" ? clusterId : undefined,
    allowsAnyOrigin: headers["access-control-allow-origin"] === "*",
  };
}

function describeCertificate(certificate: X509Certificate): ServerCertificate {
  const { dns, ip } = parseSans(certificate);
  const { validToDate: end, serialNumber } = certificate;
  return { end, hosts: [...dns, ...ip], serialNumber, machineId: findMachineId(certificate) };
}

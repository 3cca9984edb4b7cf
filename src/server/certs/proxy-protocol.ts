// `POST /appliance/certificate` at a member's client port. A proxy gets the trusted CAs and the CRL, and a certificate
// for a new key if it sends one.
//
// The proxy signs its request with its current key. The TLS connection proves nothing, as the proxy also uses it for
// the requests of its clients.
import { type KeyObject, sign, verify, X509Certificate } from "node:crypto";

export const certificatePath = "/appliance/certificate";

/** All fields are in PEM format. */
export interface ProxyRequest {
  readonly certificate: string;
  readonly trusted: string;
  readonly publicKey?: string;
}

export interface ProxyResponse {
  /** The trusted CAs in PEM format, starting with the signing CA. */
  readonly trusted: string;
  /** The CRL in DER format, encoded as base64. */
  readonly revocationList: string;
  readonly certificate?: string;
  /** Why there is no certificate for the new key. */
  readonly rejection?: string;
}

interface Envelope {
  readonly request: string;
  readonly signature: string;
}

export function encodeProxyRequest(content: ProxyRequest, key: KeyObject): Buffer {
  const request = JSON.stringify(content);
  const signature = sign("sha256", Buffer.from(request), key).toString("base64");
  return Buffer.from(JSON.stringify({ request, signature } satisfies Envelope));
}

/** @throws {Error} unless the request is signed with the key of its certificate */
export function decodeProxyRequest(body: Buffer): ProxyRequest {
  const { request, signature } = JSON.parse(body.toString()) as Envelope;
  const content = JSON.parse(request) as ProxyRequest;
  const { publicKey } = new X509Certificate(content.certificate);
  if (verify("sha256", Buffer.from(request), publicKey, Buffer.from(signature, "base64"))) return content;
  throw new Error("the signature does not match the certificate");
}

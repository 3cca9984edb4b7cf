// The member's side of proxy-protocol.ts.
import { createPublicKey, type KeyObject, X509Certificate } from "node:crypto";
import { type Ca, renewalsPerDayMax } from "../../admin/certs/ca.ts";
import { areAmong, findIssuer, parseCertificates } from "../../admin/certs/holder-files.ts";
import { normalizeHost } from "../../admin/certs/host-names.ts";
import { parseMachineName } from "../../admin/certs/machine-id.ts";
import { type Holder, isProxyCertificate } from "../../admin/certs/signing.ts";
import { type Clock, errorMessage, type Logger } from "../../platform/base/index.ts";
import { findMachineId, parseSans } from "../../platform/tls/index.ts";
import { type HttpHandler, jsonResponse, methodNotAllowed, readBody, textResponse } from "../../wire/http/index.ts";
import { chooseLifetimeMs, isValidAt } from "./lifetime.ts";
import { proxyRequestBytesMax } from "./limits.ts";
import type { LocalCa } from "./local-ca.ts";
import { decodeProxyRequest, type ProxyResponse } from "./proxy-protocol.ts";

interface CertifyDeps {
  readonly ca: Pick<LocalCa, "last" | "useInBatch">;
  readonly clock: Pick<Clock, "wallMs">;
  readonly logger: Logger;
  hasLeader(): boolean;
}

interface Request {
  readonly certificate: X509Certificate;
  readonly trusted: string;
  readonly publicKey: KeyObject | undefined;
}

class Rejection extends Error {
  readonly status: number;

  constructor(status: number, message: string) {
    super(message);
    this.status = status;
  }
}

export function serveProxyCertificates(deps: CertifyDeps): HttpHandler {
  return async (request) => {
    if (request.method !== "POST") return methodNotAllowed("POST");
    try {
      return jsonResponse(200, await certify(parseRequest(await readBody(request, proxyRequestBytesMax)), deps));
    } catch (error) {
      return textResponse(error instanceof Rejection ? error.status : 503, `${errorMessage(error)}\n`);
    }
  };
}

function parseRequest(body: Buffer | undefined): Request {
  if (body === undefined) throw new Rejection(413, `the request exceeds ${proxyRequestBytesMax} bytes`);
  try {
    const { certificate, trusted, publicKey } = decodeProxyRequest(body);
    const key = publicKey === undefined ? undefined : createPublicKey(publicKey);
    return { certificate: new X509Certificate(certificate), trusted: String(trusted), publicKey: key };
  } catch (error) {
    throw new Rejection(400, `invalid request: ${errorMessage(error)}`);
  }
}

async function certify(request: Request, { ca: local, clock, logger, hasLeader }: CertifyDeps): Promise<ProxyResponse> {
  const { certificate, publicKey, trusted } = request;
  // A member that is cut off may not know of a revocation.
  if (local.last === undefined || !hasLeader()) throw new Rejection(503, "this member has no CA or no leader");
  identifyProxy(local.last, request, clock.wallMs());
  const isCurrent = (ca: Ca) => trusted === ca.trusted && certificate.verify(ca.certificate.publicKey);
  const record = local.last.state.issued.find(({ serialNumber }) => serialNumber === certificate.serialNumber);
  // Nearly all requests change nothing, and need no lock.
  if (publicKey === undefined && (!isCurrent(local.last) || record?.confirmedStep === local.last.step)) {
    return describeTrust(local.last);
  }
  const response = await local.useInBatch(async (ca) => {
    const { holder, issuer } = identifyProxy(ca, request, clock.wallMs());
    if (isCurrent(ca)) await ca.confirm(certificate, holder);
    if (publicKey === undefined) return describeTrust(ca);
    if (ca.isRenewalLimited(holder, clock.wallMs())) {
      // The rejection is sent with status 200, so that the proxy still receives the current CAs and CRL.
      const rejection = `${holder.machineId} has reached the limit of ${renewalsPerDayMax} certificates in a day`;
      return { ...describeTrust(ca), rejection };
    }
    const renewed = await ca.certify(holder, publicKey, chooseLifetimeMs(certificate, issuer));
    logger.info("renewed the certificate of a proxy", { name: holder.name, end: renewed.validToDate.toISOString() });
    return { ...describeTrust(ca), certificate: renewed.toString() };
  });
  if (response === undefined) throw new Rejection(503, "this member has no CA");
  return response;
}

function identifyProxy(
  ca: Ca,
  { certificate, trusted }: Request,
  nowMs: number,
): { readonly holder: Holder; readonly issuer: X509Certificate } {
  const issuer = findIssuer(parseCertificates(ca.trusted), certificate);
  const machineId = findMachineId(certificate);
  if (issuer === undefined || machineId === undefined || !isProxyCertificate(certificate)) {
    throw new Rejection(403, "the certificate is not one that etcdctl cluster add-proxy issued with this CA");
  }
  if (!isValidAt(certificate, nowMs)) throw new Rejection(403, "the certificate has expired or is not valid yet");
  if (ca.isRevoked(certificate, machineId)) throw new Rejection(403, "the certificate is revoked");
  // During a rotation the proxy may be ahead of this member, whose response would make it drop the new CA.
  if (!areAmong(ca.known, parseCertificates(trusted))) {
    throw new Rejection(409, "the proxy trusts a CA that this member does not know");
  }
  const { dns, ip } = parseSans(certificate);
  const hosts = [...ip, ...dns].map(normalizeHost);
  return { holder: { name: parseMachineName(machineId), kind: "proxy", hosts, machineId }, issuer };
}

function describeTrust({ trusted, revocationList }: Ca): ProxyResponse {
  return { trusted, revocationList: revocationList.toString("base64") };
}

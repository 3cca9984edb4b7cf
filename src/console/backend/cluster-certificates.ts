// The certificates that members present, and those that this machine's CA has issued.
import { fetchPage } from "../../admin/fetch-page.ts";
import type { ClientOptions } from "../../client/light/index.ts";
import type { ConsoleCertificates } from "../contract.ts";
import { queryTimeoutMs } from "./cluster-deps.ts";
import { usesTls } from "./endpoint-protection.ts";
import { type CertificateFacts, toConsoleCertificate } from "./shown-facts.ts";

interface CertificateQuery {
  readonly clientOptions: ClientOptions;
  readonly listIssued: () => Promise<readonly CertificateFacts[]>;
  readonly now: Date;
}

export async function findCertificates(
  endpoints: readonly string[],
  { clientOptions, listIssued, now }: CertificateQuery,
): Promise<ConsoleCertificates> {
  const failures: string[] = [];
  const recordFailure = (about: string) => (error: Error) => {
    failures.push(`${about}: ${error.message}`);
    return [];
  };
  const found = await Promise.all([
    ...endpoints
      .filter((endpoint) => usesTls(endpoint, clientOptions))
      .map((endpoint) => fetchCertificate(endpoint, clientOptions).catch(recordFailure(endpoint))),
    listIssued().catch(recordFailure("this machine")),
  ]);
  return { certificates: found.flat().map((facts) => toConsoleCertificate(facts, now.getTime())), failures };
}

async function fetchCertificate(endpoint: string, options: ClientOptions): Promise<CertificateFacts[]> {
  const request = { path: "/version", timeoutMs: queryTimeoutMs };
  const { certificate } = await fetchPage({ ...options, endpoints: [endpoint] }, request);
  if (certificate === undefined) return [];
  return [{ holder: endpoint, kind: "server", hosts: certificate.hosts, end: certificate.end }];
}

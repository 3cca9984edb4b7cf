// The verdicts of Go and of the appliance on generated chains.
import assert from "node:assert/strict";
import { X509Certificate } from "node:crypto";
import { join } from "node:path";
import { CertificateError, TrustStore, verifyPeer } from "../../../src/platform/x509/index.ts";
import { runWithUpstreamGo } from "../upstream-go.ts";
import { type GeneratedChain, generateChains } from "./generate-chains.ts";

export const accepted = "accepted";

/** `accepted`, or Go's error. */
export function askGo(chains: readonly GeneratedChain[]): string[] {
  const encode = (certificates: readonly Buffer[]) => certificates.map((der) => der.toString("base64"));
  const input = chains
    .map((chain) => JSON.stringify({ ...chain, presented: encode(chain.presented), trusted: encode(chain.trusted) }))
    .join("\n");
  const lines = runWithUpstreamGo(join(import.meta.dirname, "go-verdicts"), input)
    .trimEnd()
    .split("\n");
  assert.equal(lines.length, chains.length);
  return lines.map((line) => line.slice(1, -1));
}

export function findRejection({ presented, trusted, host, nowMs }: GeneratedChain): CertificateError | undefined {
  const decode = (certificates: readonly Buffer[]) => certificates.map((der) => new X509Certificate(der));
  const role = host === "" ? ({ usage: "clientAuth" } as const) : ({ usage: "serverAuth", host } as const);
  try {
    verifyPeer(decode(presented), { trust: TrustStore.of(decode(trusted), "ca.pem"), nowMs, ...role });
    return undefined;
  } catch (error) {
    if (error instanceof CertificateError) return error;
    throw error;
  }
}

export const x509RecordingFile = join(import.meta.dirname, "testdata/go-verdicts.txt");

export const recordedChains = () => generateChains(1, 2_000);

/** One character for each chain: `+` if Go accepts it, `-` if not. */
export async function recordGoVerdicts(): Promise<string> {
  const signs = askGo(recordedChains()).map((verdict) => (verdict === accepted ? "+" : "-"));
  return signs.join("").replace(/.{100}/g, "$&\n");
}

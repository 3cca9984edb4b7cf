import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { type CaState, digestCaState, mergeCaStates } from "../../../src/admin/certs/ca-state.ts";
import { findMachineId } from "../../../src/platform/tls/index.ts";
import type { Host } from "./host.ts";
import { loadCertificate } from "./tls.ts";

export function readCa(host: Host): CaState | undefined {
  const path = host.at("pki/authority.json");
  return existsSync(path) ? JSON.parse(readFileSync(path, "utf8")) : undefined;
}

export function shareCa(hosts: readonly Host[]): void {
  const sharing = hosts.filter(({ member, settings }) => member !== undefined && settings!.autoRenewCerts);
  for (const from of sharing) {
    const held = readCa(from);
    if (held === undefined) continue;
    // A member confirms that it renews its own certificate.
    const own = findMachineId(loadCertificate(from.tls.certFile)!);
    const issued = held.issued.map((one) => (own && one.machineId === own ? { ...one, confirmedStep: 0 } : one));
    for (const to of sharing.filter((other) => other === from || from.canDial(other, "https:"))) {
      merge(to, { ...held, issued });
    }
  }
}

function merge(host: Host, sent: CaState): void {
  const own = readCa(host);
  const merged = own === undefined ? sent : mergeCaStates(own, sent);
  if (own !== undefined && digestCaState(own) === digestCaState(merged)) return;
  writeFileSync(host.at("pki/authority.json"), JSON.stringify(merged), { mode: 0o600 });
}

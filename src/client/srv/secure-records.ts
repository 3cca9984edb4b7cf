import { connectTcp } from "../../platform/address/index.ts";
import { connectTls } from "../../platform/dial/index.ts";
import { createTlsContext } from "../../platform/pem/index.ts";
import type { TrustStore } from "../../platform/x509/index.ts";
import { type ClientRecord, formatRecordUrl } from "./client-records.ts";

/** Time for one server to accept a connection. */
const dialMaxMs = 5_000;

interface Verification {
  /** The domain with the records. A server's certificate may be for it instead of for its own name. */
  readonly domain: string;
  /** Trusted CAs. If absent, a server only has to accept connections. */
  readonly trust: TrustStore | undefined;
}

interface Checked {
  readonly usable: readonly ClientRecord[];
  /** Why each of the other servers was rejected, one sentence each. */
  readonly errors: readonly string[];
}

/** Selects the servers reachable over TLS. The others may belong to an attacker who controls only the DNS. */
export async function secureRecords(records: readonly ClientRecord[], verification: Verification): Promise<Checked> {
  const errors = await Promise.all(records.map((record) => checkRecord(record, verification)));
  return {
    usable: records.filter((_, n) => errors[n] === undefined),
    errors: errors.flatMap((error, n) => (error === undefined ? [] : [`"${formatRecordUrl(records[n]!)}" ${error}`])),
  };
}

async function checkRecord(record: ClientRecord, { domain, trust }: Verification): Promise<string | undefined> {
  if (record.scheme === "http") return "is insecure";
  const host = record.host.replace(/\.$/, "");
  if (trust === undefined) return tryConnect(host, record.port);
  const rejection = await tryConnect(host, record.port, { trust, host });
  if (rejection === undefined) return undefined;
  return tryConnect(host, record.port, { trust, host: domain });
}

/** Why no connection can be opened; undefined if one can. */
function tryConnect(
  host: string,
  port: number,
  tls?: { readonly trust: TrustStore; readonly host: string },
): Promise<string | undefined> {
  return new Promise((resolve) => {
    const socket =
      tls === undefined
        ? connectTcp({ host, port })
        : connectTls({ host, port }, { ...tls, secureContext: createTlsContext() });
    const end = (reason?: string): void => {
      clearTimeout(timer);
      socket.destroy();
      resolve(reason);
    };
    const timer = setTimeout(() => end("failed to dial (i/o timeout)"), dialMaxMs);
    socket.once(tls === undefined ? "connect" : "secureConnect", () => end());
    socket.on("error", (error) => end(`failed to dial (${error.message})`));
  });
}

import type { Agent } from "node:http";
import { createTlsContext } from "../pem/index.ts";
import { TrustStore } from "../x509/index.ts";
import { createPlainAgent, createTlsAgent } from "./agents.ts";
import { connectTls } from "./verified-tls.ts";

/** Idle connections are closed before most servers do so. */
const idleMaxMs = 4_000;

interface ServiceRoute {
  readonly proxy: URL | undefined;
  /** @default the public CAs */
  readonly trust?: TrustStore | undefined;
}

/** An agent for a service that needs no client certificate, such as S3. Requests must have the URL's protocol. */
export function createServiceAgent(url: URL, { proxy, trust = TrustStore.public() }: ServiceRoute): Agent {
  const pooling = { keepAlive: true, timeout: idleMaxMs };
  if (url.protocol !== "https:") return createPlainAgent(pooling, proxy);
  const secureContext = createTlsContext();
  return createTlsAgent(pooling, {
    findProxy: () => proxy,
    connect: (options) => connectTls(options, { secureContext, trust, host: options.host ?? url.hostname }),
  });
}

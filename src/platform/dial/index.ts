export { createPlainAgent, createTlsAgent, PlainAgents } from "./agents.ts";
export { type Environment, findHttpProxy, findTunnelProxy, parseHttpProxy } from "./http-proxy.ts";
export { createServiceAgent } from "./service-agent.ts";
export { lookupSrv } from "./srv-lookup.ts";
export { openTunnel } from "./tunnel.ts";
export { connectTls, type TlsDial } from "./verified-tls.ts";

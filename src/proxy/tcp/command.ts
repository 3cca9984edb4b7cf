// `etcd gateway`: the command and its flags. The implementation is loaded lazily.
import type { Command } from "../../platform/cli/index.ts";

export const gateway: Command = {
  name: "gateway",
  short: "Forwards TCP connections to a cluster",
  commands: [
    {
      name: "start",
      short: "Starts the gateway",
      flags: [
        {
          name: "listen-addr",
          kind: "string",
          initial: "127.0.0.1:23790",
          help: "address to listen on for clients, as host:port",
        },
        {
          name: "endpoints",
          kind: "strings",
          initial: "127.0.0.1:2379",
          help: "comma-separated endpoints of the cluster",
        },
        { name: "retry-delay", kind: "duration", initial: "1m", help: "delay before a failed endpoint is retried" },
        { name: "discovery-srv", kind: "string", help: "domain to query for SRV records of the cluster's endpoints" },
        { name: "discovery-srv-name", kind: "string", help: "service name suffix for SRV discovery" },
        { name: "insecure-discovery", kind: "bool", help: "accept SRV records of endpoints without TLS" },
        {
          name: "trusted-ca-file",
          kind: "string",
          help: "CA bundle for verifying the certificates of discovered endpoints",
        },
      ],
      load: async () => (await import("./start.ts")).start,
    },
  ],
};

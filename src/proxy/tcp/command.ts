// `etcd gateway`: the command line as data. The code is loaded when it runs.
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
          help: "where to accept clients, as host:port",
        },
        {
          name: "endpoints",
          kind: "strings",
          initial: "127.0.0.1:2379",
          help: "servers of the cluster, separated by commas",
        },
        { name: "retry-delay", kind: "duration", initial: "1m", help: "time until a failed server is tried again" },
        { name: "discovery-srv", kind: "string", help: "domain whose SRV records name the servers" },
        { name: "discovery-srv-name", kind: "string", help: "suffix of the service in these records" },
        { name: "insecure-discovery", kind: "bool", help: "accept servers without TLS from these records" },
        {
          name: "trusted-ca-file",
          kind: "string",
          help: "certificates of authorities that must have signed those of discovered servers",
        },
      ],
      load: async () => (await import("./start.ts")).start,
    },
  ],
};

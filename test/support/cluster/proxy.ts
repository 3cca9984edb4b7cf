// A proxy of either kind in front of a cluster. Its clients use plain text.
import { join } from "node:path";
import type { TestContext } from "node:test";
import { freeAddress } from "../addresses.ts";
import type { ClientTls } from "../etcd-client.ts";
import { EtcdProcess } from "../etcd-process.ts";
import { getText } from "../get-text.ts";
import { ownCommand } from "../own-command.ts";
import { temporaryDirectory } from "../temporary-directory.ts";
import { eventually } from "./eventually.ts";

export const proxyKinds = ["reverse proxy", "gRPC proxy"] as const;

interface ProxySpec {
  readonly kind: (typeof proxyKinds)[number];
  readonly memberUrls: readonly string[];
  /** For the connections to members. */
  readonly tls?: ClientTls | undefined;
  /** `host:port` @default a loopback address */
  readonly endpoint?: string;
  /** @default the build under test */
  readonly command?: readonly string[];
}

export interface RunningProxy {
  readonly kind: ProxySpec["kind"];
  readonly endpoint: string;
  readonly url: string;
  readonly process: EtcdProcess;
}

/** Resolves when the proxy is healthy. It is killed after the test. */
export async function startProxy(t: TestContext, spec: ProxySpec): Promise<RunningProxy> {
  const { kind, memberUrls, tls, command = ownCommand("etcd") } = spec;
  const endpoint = spec.endpoint ?? (await freeAddress());
  const url = `http://${endpoint}`;
  const args =
    kind === "reverse proxy"
      ? [
          ...["--proxy=on", `--listen-client-urls=${url}`, `--proxy-endpoints=${memberUrls}`],
          ...(tls ? [`--trusted-ca-file=${tls.caFile}`, `--cert-file=${tls.cert}`, `--key-file=${tls.key}`] : []),
        ]
      : [
          ...["grpc-proxy", "start", `--listen-addr=${endpoint}`, `--endpoints=${memberUrls}`],
          `--advertise-client-url=${endpoint}`,
          ...(tls ? [`--cacert=${tls.caFile}`, `--cert=${tls.cert}`, `--key=${tls.key}`] : []),
        ];
  const process = new EtcdProcess([...command, ...args, `--data-dir=${join(await temporaryDirectory(t), "data")}`]);
  t.after(() => process.kill());
  await eventually(
    `the ${kind} is healthy`,
    async () => !process.isRunning || (await getText(`${url}/health`))?.status === 200,
  );
  if (!process.isRunning) throw new Error(`the ${kind} exited:\n${process.log.tail}`);
  return { kind, endpoint, url, process };
}

// Runs the subcommands `etcd gateway` and `etcd grpc-proxy`.
import { apiVersion, etcdVersion } from "../../platform/base/index.ts";
import { type Command, processIo, runProgram } from "../../platform/cli/index.ts";
import { grpcProxy } from "../../proxy/grpc/index.ts";
import { gateway } from "../../proxy/tcp/index.ts";

const commands: readonly Command[] = [gateway, grpcProxy];

const root: Command = { name: "etcd", short: "etcd server", commands };

export function runSubProgram(argv: readonly string[]): Promise<number> {
  const program = { root, version: etcdVersion, apiVersion, help: "plain" } as const;
  return runProgram(program, argv, processIo());
}

// Starts `etcd gateway` and `etcd grpc-proxy`, of this project or of upstream etcd.
import type { TestContext } from "node:test";
import { freeAddress } from "../../../support/addresses.ts";
import { EtcdProcess } from "../../../support/etcd-process.ts";
import { type ServerKind, serverCommand } from "../../../support/server.ts";

interface SubProgramOptions {
  /** @default "appliance" */
  readonly kind?: ServerKind;
  /** Another program than the one of `kind`. */
  readonly program?: readonly string[];
  /** Command prefix that starts the program in another environment. */
  readonly launcher?: readonly string[];
}

export interface SubProgram {
  /** `host:port` */
  readonly address: string;
  readonly process: EtcdProcess;
}

type SubProgramName = keyof typeof readyMessages;

const readyMessages = { gateway: /ready to proxy client requests/, "grpc-proxy": /started gRPC proxy/ };

/** Resolves when it accepts clients. It is stopped after the test. */
export async function startSubProgram(
  t: TestContext,
  name: SubProgramName,
  flags: readonly string[],
  options: SubProgramOptions = {},
): Promise<SubProgram> {
  const running = await launchSubProgram(name, flags, options);
  t.after(() => running.process.stop());
  return running;
}

/** Resolves when it accepts clients. The caller stops it. */
export async function launchSubProgram(
  name: SubProgramName,
  flags: readonly string[],
  { kind = "appliance", program = serverCommand(kind), launcher = [] }: SubProgramOptions = {},
): Promise<SubProgram> {
  const address = await freeAddress();
  // Without this flag, the upstream proxy dials the default address for its own health check.
  const own = name === "gateway" ? [] : ["--advertise-client-url", address];
  const where = ["--listen-addr", address, ...own];
  const command = [...launcher, ...program, name, "start", ...where, ...flags];
  const process = new EtcdProcess(command);
  const isReady = await process.log.shows(readyMessages[name], { from: 0, isOver: () => !process.isRunning });
  if (isReady) return { address, process };
  await process.stop();
  throw new Error(`etcd ${name} did not start:\n${process.log.tail}`);
}

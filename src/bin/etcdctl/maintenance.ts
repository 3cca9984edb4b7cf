import { withCaller, withEndpoint } from "../../admin/connection.ts";
import { ClientError, formatUpstreamError } from "../../client/light/index.ts";
import { errorMessage, etcdErrors } from "../../platform/base/index.ts";
import {
  badArguments,
  CliError,
  type CliInvocation,
  exitCodes,
  parseGoUint,
  QuietExit,
} from "../../platform/cli/index.ts";
import { actAs } from "../../platform/host/index.ts";
import { etcdserverpb, services } from "../../wire/protobuf/index.ts";
import { loadV2Migration } from "../etcdutl/index.ts";
import {
  type CommandConfig,
  checkCredentials,
  clusterEndpoints,
  loadCommandConfig,
  withConnection,
} from "./connection.ts";
import { printResponse } from "./print.ts";

const { Defragment, MoveLeader, Status, Downgrade } = services["etcdserverpb.Maintenance"];
const { DowngradeAction } = etcdserverpb;

/** Defragments one member at a time, since defragmentation blocks the member. */
export async function defragment(invocation: CliInvocation): Promise<void> {
  const { io, flags } = invocation;
  const dataDir = flags.text("data-dir");
  if (dataDir !== "") {
    const text = `Cannot defragment ${dataDir} here: run etcdutl defrag --data-dir ${dataDir}`;
    throw new CliError(exitCodes.error, text);
  }
  const setting = await loadCommandConfig(invocation);
  await checkCredentials(setting);
  let failures = 0;
  for (const endpoint of await clusterEndpoints(flags, setting)) {
    await withEndpoint(setting, endpoint, async (caller) => {
      try {
        await caller.unary(Defragment, etcdserverpb.DefragmentRequest.create(), setting.options);
        io.stdout.write(`Finished defragmenting etcd member[${endpoint}]\n`);
      } catch (error) {
        if (!(error instanceof ClientError)) throw error;
        const reason = formatUpstreamError(error);
        io.stderr.write(`Failed to defragment etcd member[${endpoint}] (${reason})\n`);
        failures += 1;
      }
    });
  }
  if (failures > 0) throw new QuietExit(exitCodes.error);
}

export async function moveLeader(invocation: CliInvocation): Promise<void> {
  const targetId = targetOperand(invocation.args);
  const setting = await loadCommandConfig(invocation);
  const { endpoints } = setting.clientOptions;
  for (const mayBeProxy of [false, true]) {
    for (const endpoint of endpoints) if (await moveFrom(endpoint, { targetId, mayBeProxy }, setting)) return;
  }
  const text = `no leader endpoint given at [${endpoints.join(" ")}]`;
  throw badArguments(text);
}

/** Returns false if the endpoint does not lead to the leader. A proxy does, whichever member's status it shows. */
function moveFrom(
  endpoint: string,
  { targetId, mayBeProxy }: { readonly targetId: bigint; readonly mayBeProxy: boolean },
  setting: CommandConfig,
): Promise<boolean> {
  const { output, options } = setting;
  return withCaller(setting, [endpoint], async (caller) => {
    const request = etcdserverpb.StatusRequest.create();
    const { header, leader } = await caller.unary(Status, request, options);
    if (header?.memberId !== leader && !mayBeProxy) return false;
    const move = etcdserverpb.MoveLeaderRequest.create({ targetId });
    const message = await caller.unary(MoveLeader, move, options).catch((error: ClientError) => {
      if (!mayBeProxy || (error.message !== etcdErrors.NotLeader.message && !error.isFromLearner)) throw error;
    });
    if (message === undefined) return false;
    const [from, to] = [leader, targetId].map((id) => id.toString(16));
    printResponse(output, {
      codec: etcdserverpb.MoveLeaderResponse,
      message,
      simple: (text) => text.line(`Leadership transferred from ${from} to ${to}`),
    });
    return true;
  });
}

function targetOperand(args: readonly string[]): bigint {
  if (args.length !== 1) {
    throw badArguments("move-leader command needs 1 argument");
  }
  try {
    return parseGoUint(args[0]!, 16);
  } catch (error) {
    throw badArguments(errorMessage(error), { cause: error });
  }
}

export function validateDowngrade(invocation: CliInvocation): Promise<void> {
  return requestDowngrade(invocation, "validate");
}

export function enableDowngrade(invocation: CliInvocation): Promise<void> {
  return requestDowngrade(invocation, "enable");
}

export function cancelDowngrade(invocation: CliInvocation): Promise<void> {
  return requestDowngrade(invocation, "cancel");
}

type DowngradeName = "validate" | "enable" | "cancel";

const actions = {
  validate: DowngradeAction.VALIDATE,
  enable: DowngradeAction.ENABLE,
  cancel: DowngradeAction.CANCEL,
} as const satisfies Record<DowngradeName, number>;

/** @throws {CliError} */
async function requestDowngrade(invocation: CliInvocation, name: DowngradeName): Promise<void> {
  const version = name === "cancel" ? "" : versionOperand(invocation.args);
  await withConnection(invocation, async ({ caller, output, options }) => {
    const request = etcdserverpb.DowngradeRequest.create({ action: actions[name], version });
    const message = await caller.unary(Downgrade, request, options);
    const summary = `Downgrade ${name} success, cluster version ${message.version}`;
    printResponse(output, { codec: etcdserverpb.DowngradeResponse, message, simple: (text) => text.line(summary) });
  });
}

function versionOperand(args: readonly string[]): string {
  const [version, ...others] = args;
  if (version === undefined) throw badArguments("TARGET_VERSION not provided");
  if (others.length > 0) throw badArguments("too many arguments");
  if (version === "") throw badArguments("target version not provided");
  return version;
}

/** Turns the keys of the v2 API of a stopped member into v3 keys. The v2 keys stay. */
export async function migrate({ flags, io }: CliInvocation): Promise<void> {
  const dataDir = flags.text("data-dir");
  if (dataDir === "") {
    throw new CliError(exitCodes.badArguments, "migrate needs --data-dir, the data directory of a stopped member");
  }
  if (flags.text("transformer") !== "") {
    throw new CliError(exitCodes.badArguments, "--transformer is not supported: keys keep their values");
  }
  const { findDataOwner, memberTools } = await import("../../store/datadir/index.ts");
  const { migrateV2Keys } = await loadV2Migration();
  io.stdout.write("using default transformer\n");
  try {
    const leavesOutTtls = flags.bool("no-ttl");
    const migrate = () => migrateV2Keys({ dataDir, walDir: flags.text("wal-dir"), leavesOutTtls }, memberTools(io));
    const { keys, revision } = await actAs(await findDataOwner(dataDir), migrate);
    io.stderr.write(`migrated ${keys} keys up to revision ${revision}; both numbers must be the same on all members\n`);
  } catch (error) {
    throw new CliError(exitCodes.error, errorMessage(error));
  }
  io.stdout.write("finished transforming keys\n");
}

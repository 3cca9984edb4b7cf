import { badArguments, type CliInvocation } from "../../platform/cli/index.ts";
import { enumName, etcdserverpb, services } from "../../wire/protobuf/index.ts";
import { type Connection, withConnection } from "./connection.ts";
import { headerFields, type Output, printResponse } from "./print.ts";

const { AlarmAction, AlarmRequest, AlarmType } = etcdserverpb;
const { Alarm } = services["etcdserverpb.Maintenance"];

export async function showAlarms(invocation: CliInvocation): Promise<void> {
  rejectOperands(invocation.args, "list");
  await withConnection(invocation, async (connection) => {
    printAlarms(connection.output, await listAlarms(connection));
  });
}

/** Disarms the active alarms one at a time, and prints them. */
export async function disarmAlarms(invocation: CliInvocation): Promise<void> {
  rejectOperands(invocation.args, "disarm");
  await withConnection(invocation, async (connection) => {
    const disarmed: etcdserverpb.AlarmMember[] = [];
    for (const member of (await listAlarms(connection)).alarms) {
      disarmed.push(...(await disarm(connection, member)).alarms);
    }
    printAlarms(connection.output, etcdserverpb.AlarmResponse.create({ alarms: disarmed }));
  });
}

/** @throws {CliError} */
function rejectOperands(args: readonly string[], command: string): void {
  if (args.length === 0) return;
  throw badArguments(`alarm ${command} command accepts no arguments`);
}

/** All active alarms of all members. */
function listAlarms({ caller, options }: Connection): Promise<etcdserverpb.AlarmResponse> {
  return caller.unary(Alarm, AlarmRequest.create({ action: AlarmAction.GET }), options);
}

function disarm(
  { caller, options }: Connection,
  { memberId, alarm }: etcdserverpb.AlarmMember,
): Promise<etcdserverpb.AlarmResponse> {
  const request = AlarmRequest.create({ action: AlarmAction.DEACTIVATE, memberId, alarm });
  return caller.unary(Alarm, request, options);
}

function printAlarms(output: Output, message: etcdserverpb.AlarmResponse): void {
  printResponse(output, {
    codec: etcdserverpb.AlarmResponse,
    message,
    simple(text) {
      for (const member of message.alarms) text.line(compactText(member));
    },
    fields(text) {
      headerFields(text, message.header);
      for (const { memberId, alarm } of message.alarms) {
        text.line(`"MemberID" : ${memberId}`);
        text.line(`"AlarmType" : ${formatName(alarm)}`);
        text.line();
      }
    },
  });
}

/** Protobuf's text format: zero fields are left out, and each field is followed by a space. */
function compactText({ memberId, alarm }: etcdserverpb.AlarmMember): string {
  const member = memberId === 0n ? "" : `memberID:${memberId} `;
  return alarm === AlarmType.NONE ? member : `${member}alarm:${formatName(alarm)} `;
}

function formatName(alarm: number): string {
  return enumName(AlarmType, alarm);
}

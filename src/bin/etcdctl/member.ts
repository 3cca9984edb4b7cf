import { listMemberSettings } from "../../admin/cluster/member-settings.ts";
import { includesUrl, parseUrl } from "../../platform/address/index.ts";
import { errorMessage, etcdError, goJsonString, goJsonStrings } from "../../platform/base/index.ts";
import {
  asciiTable,
  badArguments,
  CliError,
  type CliInvocation,
  exitCodes,
  type FlagValues,
  goQuoteText,
  parseGoUint,
  type TextOutput,
} from "../../platform/cli/index.ts";
import { etcdserverpb, services } from "../../wire/protobuf/index.ts";
import { withConnection } from "./connection.ts";
import { isSerializable } from "./global-flags.ts";
import { headerFields, messageJson, printResponse } from "./print.ts";

const { MemberAdd, MemberList, MemberRemove, MemberUpdate, MemberPromote } = services["etcdserverpb.Cluster"];
const { MemberListResponse } = etcdserverpb;

export async function addMember(invocation: CliInvocation): Promise<void> {
  const { args, flags } = invocation;
  const name = nameOperand(args);
  const peerUrls = parsePeerUrls(flags);
  const isLearner = flags.bool("learner");
  await withConnection(invocation, async ({ caller, output, options }) => {
    checkPeerUrls(peerUrls);
    const { members } = await caller.unary(
      MemberList,
      etcdserverpb.MemberListRequest.create({ linearizable: true }),
      options,
    );
    rejectDuplicateName({ name, peerUrls }, members);
    const request = etcdserverpb.MemberAddRequest.create({ peerUrls, isLearner });
    const message = await caller.unary(MemberAdd, request, options);
    printResponse(output, {
      codec: etcdserverpb.MemberAddResponse,
      message,
      simple(text) {
        const { header, member } = message;
        const to = `added ${member?.isLearner ? "as learner " : ""}to cluster ${paddedId(header?.clusterId)}`;
        text.line(`Member ${paddedId(member?.id)} ${to}`);
        settingLines(text, name, { peerUrls, response: message });
      },
    });
  });
}

function nameOperand(args: readonly string[]): string {
  const [name, ...others] = args;
  if (name === undefined) throw badArguments("member name not provided");
  if (others.length === 0) return name;
  const urls = args.filter((arg) => arg.toLowerCase().startsWith("http"));
  const hints = urls.map((url) => `, did you mean --peer-urls=${url}`);
  throw badArguments(`too many arguments${hints.join("")}`);
}

/**
 * The client has to check the name, because the server learns it only when the member starts. A member with a duplicate
 * name could not start, and a cluster that already counts it as a voter might lose its quorum.
 */
function rejectDuplicateName(
  { name, peerUrls }: Pick<etcdserverpb.Member, "name" | "peerUrls">,
  members: readonly etcdserverpb.Member[],
): void {
  const taken = members.find((member) => member.name === name);
  if (taken === undefined || name === "") return;
  const usedUrls = members.flatMap((member) => member.peerUrls);
  if (peerUrls.some((url) => includesUrl(usedUrls, url))) {
    // Scripts that repeat the command look for upstream's error.
    throw new CliError(exitCodes.error, etcdError("PeerURLExist").message);
  }
  throw new CliError(
    exitCodes.error,
    `member ${paddedId(taken.id)} (${taken.peerUrls.join(", ")}) is already named ${name}; remove it first to replace it, or choose another name`,
  );
}

interface Added {
  readonly peerUrls: readonly string[];
  readonly response: etcdserverpb.MemberAddResponse;
}

/** The settings to start the new member with. */
function settingLines(text: TextOutput, name: string, { peerUrls, response }: Added): void {
  const members = response.members.map((member) => (member.id === response.member?.id ? { ...member, name } : member));
  text.line();
  for (const [variable, value] of listMemberSettings({ name, peerUrls }, members)) {
    text.line(`${variable}=${goQuoteText(value)}`);
  }
}

export async function removeMember(invocation: CliInvocation): Promise<void> {
  const id = memberOperand(invocation.args);

  await withConnection(invocation, async ({ caller, output, options }) => {
    const request = etcdserverpb.MemberRemoveRequest.create({ id });
    const message = await caller.unary(MemberRemove, request, options);
    const cluster = paddedId(message.header?.clusterId);
    printResponse(output, {
      codec: etcdserverpb.MemberRemoveResponse,
      message,
      simple: (text) => text.line(`Member ${paddedId(id)} removed from cluster ${cluster}`),
    });
  });
}

export async function updateMember(invocation: CliInvocation): Promise<void> {
  const id = memberOperand(invocation.args);
  const peerUrls = parsePeerUrls(invocation.flags);
  await withConnection(invocation, async ({ caller, output, options }) => {
    const request = etcdserverpb.MemberUpdateRequest.create({ id, peerUrls });
    const message = await caller.unary(MemberUpdate, request, options);
    const cluster = paddedId(message.header?.clusterId);
    printResponse(output, {
      codec: etcdserverpb.MemberUpdateResponse,
      message,
      simple: (text) => text.line(`Member ${paddedId(id)} updated in cluster ${cluster}`),
    });
  });
}

export async function promoteMember(invocation: CliInvocation): Promise<void> {
  const id = memberOperand(invocation.args);

  await withConnection(invocation, async ({ caller, output, options }) => {
    const request = etcdserverpb.MemberPromoteRequest.create({ id });
    const message = await caller.unary(MemberPromote, request, options);
    const cluster = paddedId(message.header?.clusterId);
    printResponse(output, {
      codec: etcdserverpb.MemberPromoteResponse,
      message,
      simple: (text) => text.line(`Member ${paddedId(id)} promoted in cluster ${cluster}`),
    });
  });
}

type Response = etcdserverpb.MemberListResponse;

const columns = ["ID", "Status", "Name", "Peer Addrs", "Client Addrs", "Is Learner"];

export async function listMembers(invocation: CliInvocation): Promise<void> {
  const linearizable = !isSerializable(invocation.flags);
  await withConnection(invocation, async ({ caller, output, options }) => {
    const request = etcdserverpb.MemberListRequest.create({ linearizable });
    const message = await caller.unary(MemberList, request, options);
    printResponse(output, {
      codec: MemberListResponse,
      message,
      simple(text) {
        for (const row of formatRows(message)) text.line(row.join(", "));
      },
      fields: (text) => fieldLines(text, message),
      table: () => asciiTable(columns, formatRows(message)),
      json: () => (output.isHex ? jsonWithHexIds(message) : messageJson(MemberListResponse, message)),
    });
  });
}

function formatRows({ members }: Response): string[][] {
  return members.map(({ id, name, peerUrls, clientUrls, isLearner }) => [
    id.toString(16),
    name === "" ? "unstarted" : "started",
    name,
    peerUrls.join(","),
    clientUrls.join(","),
    String(isLearner),
  ]);
}

function fieldLines(text: TextOutput, { header, members }: Response): void {
  headerFields(text, header);
  for (const { id, name, peerUrls, clientUrls, isLearner } of members) {
    text.line(`"ID" : ${id}`);
    text.line(`"Name" : ${goQuoteText(name)}`);
    for (const url of peerUrls) text.line(`"PeerURL" : ${goQuoteText(url)}`);
    for (const url of clientUrls) text.line(`"ClientURL" : ${goQuoteText(url)}`);
    text.line(`"IsLearner" : ${isLearner}`);
    text.line();
  }
}

/** This is the only JSON output that `--hex` changes. IDs become hex strings, and one key is spelled `clientURLS`. */
function jsonWithHexIds({ header, members }: Response): string {
  const head = [
    `"cluster_id":"${(header?.clusterId ?? 0n).toString(16)}"`,
    `"member_id":"${(header?.memberId ?? 0n).toString(16)}"`,
    `"raft_term":${header?.raftTerm ?? 0}`,
  ];
  const list = members.map(({ id, name, peerUrls, clientUrls }) => {
    const urls = `"peerURLs":${listJson(peerUrls)},"clientURLS":${listJson(clientUrls)}`;
    return `{"ID":"${id.toString(16)}","name":${goJsonString(name)},${urls}}`;
  });
  const body = list.length === 0 ? "" : `,"members":[${list.join(",")}]`;
  return `{"header":{${head.join(",")}}${body}}`;
}

/** Go prints null for an empty list. */
function listJson(texts: readonly string[]): string {
  return texts.length === 0 ? "null" : goJsonStrings(texts);
}

/** The single member operand of a command. @throws {CliError} */
function memberOperand(args: readonly string[]): bigint {
  if (args.length !== 1) throw badArguments("member ID is not provided");
  try {
    return parseGoUint(args[0]!, 16);
  } catch (error) {
    const text = `bad member ID arg (${errorMessage(error)}), expecting ID in Hex`;
    throw badArguments(text, { cause: error });
  }
}

/** @throws {CliError} if there are none */
function parsePeerUrls(flags: FlagValues): string[] {
  const urls = flags.text("peer-urls");
  if (urls === "") {
    throw badArguments("member peer urls not provided");
  }
  return urls.split(",");
}

/**
 * Validates peer URLs as upstream etcd's client does (etcd: types.NewURLs).
 * @throws {CliError}
 */
function checkPeerUrls(urls: readonly string[]): void {
  for (const url of urls.map(parseUrl)) if (url.kind === "invalid") throw new CliError(exitCodes.error, url.reason);
}

/** Padded to 16 columns with leading spaces. */
function paddedId(id: bigint | undefined): string {
  return (id ?? 0n).toString(16).padStart(16);
}

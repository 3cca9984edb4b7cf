import { errorMessage, goBase64, goJsonString } from "../../platform/base/index.ts";
import {
  badArguments,
  type CliInvocation,
  exitCodes,
  goQuote,
  parseGoInt,
  type TextOutput,
} from "../../platform/cli/index.ts";
import { etcdserverpb, services } from "../../wire/protobuf/index.ts";
import { asCliError, withClient, withConnection } from "./connection.ts";
import { headerFields, messageJsonMembers, type Output, printResponse } from "./print.ts";

const { LeaseGrant, LeaseRevoke, LeaseTimeToLive, LeaseLeases } = services["etcdserverpb.Lease"];
const { ResponseHeader } = etcdserverpb;

export async function grant(invocation: CliInvocation): Promise<void> {
  const ttl = ttlOperand(invocation.args);
  await withConnection(invocation, async ({ caller, output, options }) => {
    const request = etcdserverpb.LeaseGrantRequest.create({ ttl });
    const message = await caller.unary(LeaseGrant, request, options).catch((error: unknown) => {
      throw asCliError(error, { sentence: (text) => `failed to grant lease (${text})` });
    });
    const { header, id, error } = message;
    printResponse(output, {
      codec: etcdserverpb.LeaseGrantResponse,
      message,
      simple: (text) => text.line(`lease ${leaseText(id)} granted with TTL(${message.ttl}s)`),
      fields(text) {
        headerFields(text, header);
        text.line(`"ID" : ${id}`);
        text.line(`"TTL" : ${message.ttl}`);
      },
      json: () => jsonBesideHeader(header, [`"ID":${id}`, `"TTL":${message.ttl}`, `"Error":${goJsonString(error)}`]),
      protobuf: () => headerBytes(header),
    });
  });
}

function ttlOperand(args: readonly string[]): bigint {
  if (args.length !== 1) {
    throw badArguments("lease grant command needs TTL argument");
  }
  try {
    return parseGoInt(args[0]!, 10);
  } catch (error) {
    const text = `bad TTL (${errorMessage(error)})`;
    throw badArguments(text, { cause: error });
  }
}

export async function revoke(invocation: CliInvocation): Promise<void> {
  const id = leaseOperand(invocation.args, "lease revoke command needs 1 argument");
  await withConnection(invocation, async ({ caller, output, options }) => {
    const request = etcdserverpb.LeaseRevokeRequest.create({ id });
    const message = await caller.unary(LeaseRevoke, request, options).catch((error: unknown) => {
      throw asCliError(error, { sentence: (text) => `failed to revoke lease (${text})` });
    });
    printResponse(output, {
      codec: etcdserverpb.LeaseRevokeResponse,
      message,
      simple: (text) => text.line(`lease ${leaseText(id)} revoked`),
      fields: (text) => headerFields(text, message.header),
    });
  });
}

type Response = etcdserverpb.LeaseTimeToLiveResponse;

export async function timeToLive(invocation: CliInvocation): Promise<void> {
  const missing = "lease timetolive command needs lease ID as argument";
  const id = leaseOperand(invocation.args, missing);
  const keys = invocation.flags.bool("keys");
  await withConnection(invocation, async ({ caller, output, options }) => {
    const request = etcdserverpb.LeaseTimeToLiveRequest.create({ id, keys });
    const message = await caller.unary(LeaseTimeToLive, request, options).catch((error: unknown) => {
      throw asCliError(error, { exitCode: exitCodes.badConnection });
    });
    printResponse(output, {
      codec: etcdserverpb.LeaseTimeToLiveResponse,
      message,
      simple: (text) => simpleLine(text, message, keys),
      fields: (text) => fieldLines(text, message),
      json: () => json(message),
      protobuf: () => headerBytes(message.header),
    });
  });
}

function simpleLine(text: TextOutput, { id, ttl, grantedTtl, keys }: Response, withKeys: boolean) {
  if (grantedTtl === 0n && ttl === -1n) {
    text.line(`lease ${leaseText(id)} already expired`);
    return;
  }
  text.raw(`lease ${leaseText(id)} granted with TTL(${grantedTtl}s), remaining(${ttl}s)`);
  if (withKeys) {
    const spaced = keys.flatMap((key, n) => (n === 0 ? [key] : [" ", key]));
    text.raw(", attached keys([", ...spaced, "])");
  }
  text.line();
}

function fieldLines(text: TextOutput, { header, id, ttl, grantedTtl, keys }: Response): void {
  headerFields(text, header);
  text.line(`"ID" : ${id}`);
  text.line(`"TTL" : ${ttl}`);
  text.line(`"GrantedTTL" : ${grantedTtl}`);
  for (const key of keys) text.line(`"Key" : ${goQuote(key)}`);
}

function json({ header, id, ttl, grantedTtl, keys }: Response): string {
  const list = keys.length === 0 ? "null" : `[${keys.map(goBase64).join(",")}]`;
  return jsonBesideHeader(header, [`"id":${id}`, `"ttl":${ttl}`, `"granted-ttl":${grantedTtl}`, `"keys":${list}`]);
}

export async function list(invocation: CliInvocation): Promise<void> {
  await withConnection(invocation, async ({ caller, output, options }) => {
    const request = etcdserverpb.LeaseLeasesRequest.create();
    const message = await caller.unary(LeaseLeases, request, options).catch((error: unknown) => {
      throw asCliError(error, { exitCode: exitCodes.badConnection });
    });
    const { header, leases } = message;
    printResponse(output, {
      codec: etcdserverpb.LeaseLeasesResponse,
      message,
      simple(text) {
        text.line(`found ${leases.length} leases`);
        for (const { id } of leases) text.line(leaseText(id));
      },
      fields(text) {
        headerFields(text, header);
        for (const { id } of leases) text.line(`"ID" : ${id}`);
      },
      json: () => jsonBesideHeader(header, [`"leases":[${leases.map(({ id }) => `{"id":${id}}`).join(",")}]`]),
      protobuf: () => headerBytes(header),
    });
  });
}

export async function keepAlive(invocation: CliInvocation): Promise<void> {
  const missing = "lease keep-alive command needs lease ID as argument";
  const id = leaseOperand(invocation.args, missing);
  await withClient(invocation, async ({ client, output, options }) => {
    try {
      if (invocation.flags.bool("once")) {
        print(output, await client.keepAliveOnce(id, options));
        return;
      }
      for await (const response of client.keepAlive(id)) print(output, response);
    } catch (error) {
      throw asCliError(error, { exitCode: exitCodes.badConnection });
    }
    if (output.format !== "simple") return;
    output.text.line(`lease ${leaseText(id)} expired or revoked.`);
    output.text.flush();
  });
}

function print(output: Output, message: etcdserverpb.LeaseKeepAliveResponse): void {
  const { header, id, ttl } = message;
  printResponse(output, {
    codec: etcdserverpb.LeaseKeepAliveResponse,
    message,
    simple: (text) => text.line(`lease ${leaseText(id)} keepalived with TTL(${ttl})`),
    fields(text) {
      headerFields(text, header);
      text.line(`"ID" : ${id}`);
      text.line(`"TTL" : ${ttl}`);
    },
    json: () => jsonBesideHeader(header, [`"ID":${id}`, `"TTL":${ttl}`]),
    protobuf: () => headerBytes(header),
  });
}

/** The single lease operand of a command. @param missing the message if there is none @throws {CliError} */
function leaseOperand(args: readonly string[], missing: string): bigint {
  if (args.length !== 1) throw badArguments(missing);
  try {
    return parseGoInt(args[0]!, 16);
  } catch (error) {
    const text = `bad lease ID arg (${errorMessage(error)}), expecting ID in Hex`;
    throw badArguments(text, { cause: error });
  }
}

/** Formats a lease ID in hexadecimal, zero-padded to 16 characters. */
function leaseText(id: bigint): string {
  return id < 0n ? `-${(-id).toString(16).padStart(15, "0")}` : id.toString(16).padStart(16, "0");
}

// For leases upstream etcdctl prints its own structures instead of messages: the header's fields are among the others,
// and are present even if empty (etcd: clientv3 lease.go).

/** @param members such as `"ID":1` */
function jsonBesideHeader(header: etcdserverpb.ResponseHeader | undefined, members: readonly string[]): string {
  const before = header === undefined ? [] : messageJsonMembers(ResponseHeader, header);
  return `{${[...before, ...members].join(",")}}`;
}

/** In the protobuf format, upstream etcdctl prints only the header of a lease response. */
function headerBytes(header: etcdserverpb.ResponseHeader | undefined): Buffer {
  return ResponseHeader.encode(header ?? ResponseHeader.create());
}

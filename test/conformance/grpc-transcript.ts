// Fixed sequences of gRPC requests, and the responses and watch events of a server. `npm run record` writes those of
// upstream etcd: a line `> <request>`, then a line `< <response>` for each response.
import { join } from "node:path";
import { fc } from "../../src/platform/base/testing/fast-check.ts";
import type { GrpcResult } from "../support/grpc-client.ts";
import { type ServerKind, TestServer } from "../support/server.ts";
import { Lockstep } from "./lockstep.ts";
import { runSequence, sequences } from "./random-sequences.ts";

export const grpcRecordingFile = join(import.meta.dirname, "testdata/grpc-3.7.5.txt");

/**
 * Independent of TEST_SEED. A change of the generators, or of fast-check, changes the requests and needs a new
 * recording.
 */
const sample = { seed: 37, numRuns: 18 } as const;

/** Every header of a single member with default addresses. Any other header stays as it is. */
const usualHeader =
  /"header":\{"cluster_id":"14841639068965178418","member_id":"10276657743932975437","revision":"?(\d+)"?,"raft_term":"2"\}/g;

/** Removes what depends on the clock, on the order of a Go map, or on the format of the database. */
function formatResponse(rpc: string, response: GrpcResult): string {
  if (!("message" in response)) return `error ${response.code} ${response.details}`;
  const message = { ...response.message };
  if (rpc.endsWith("/LeaseTimeToLive")) {
    if (Number(message.TTL) > 0) message.TTL = "<seconds>";
    if (Array.isArray(message.keys)) message.keys = [...message.keys].sort();
  }
  if (rpc.endsWith("/Status")) {
    for (const field of ["dbSize", "dbSizeInUse", "raftIndex", "raftAppliedIndex"]) {
      if (field in message) message[field] = `<${field}>`;
    }
  }
  return JSON.stringify(message).replace(usualHeader, '"header":$1');
}

/** Sends the sequences to a new server. */
export async function grpcTranscript(kind: ServerKind): Promise<string> {
  const lines: string[] = [];
  const server = await TestServer.start(kind);
  const lockstep = new Lockstep({
    subject: server,
    transcript: {
      request: (line) => lines.push(`> ${line}\n`),
      response: (rpc, response) => lines.push(`< ${formatResponse(rpc, response)}\n`),
    },
  });
  try {
    for (const [index, operations] of (await fc.sample(sequences.recorded, sample)).entries()) {
      lines.push(`## sequence ${index}\n`);
      await runSequence(lockstep, operations);
    }
  } finally {
    lockstep.close();
    await server.stop();
  }
  return lines.join("");
}

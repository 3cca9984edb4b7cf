import { etcdError } from "../../platform/base/index.ts";
import type { Identity } from "../../store/auth/index.ts";
import type { ServerCall } from "../../wire/grpc/index.ts";
import { etcdserverpb, v3electionpb } from "../../wire/protobuf/index.ts";
import { decodePayload, type Member } from "../core/index.ts";
import { identify } from "./call-credentials.ts";
import { reportWrite } from "./call-writes.ts";
import { oldestCandidate } from "./candidate-queue.ts";
import { candidateKey, createdAt, putOperation, waitForTurn } from "./candidates.ts";

const { DeleteRangeRequest, RequestOp, TxnRequest } = etcdserverpb;
const { CampaignResponse, LeaderKey, LeaderResponse, ProclaimResponse, ResignResponse } = v3electionpb;

/** v3electionpb.Election/Campaign: enters the election and waits until elected. */
export async function campaign(
  member: Member,
  request: v3electionpb.CampaignRequest,
  call: ServerCall,
): Promise<v3electionpb.CampaignResponse> {
  const identity = identify(member, call);
  const lease = await member.leases.forSession(request.lease, identity);
  const { name, value } = request;
  const key = candidateKey(name, lease);
  const turn = await waitForTurn(member, { name, key, lease, value, call, identity });
  if (turn === undefined) throw etcdError("ElectionNotLeader");
  const leader = LeaderKey.create({ name, key, rev: BigInt(turn.createRevision), lease });
  return CampaignResponse.create({ header: member.header(turn.enteredAt), leader });
}

/** v3electionpb.Election/Proclaim: a leader changes its value. */
export async function proclaim(
  member: Member,
  request: v3electionpb.ProclaimRequest,
  call: ServerCall,
): Promise<v3electionpb.ProclaimResponse> {
  const { leader: given, value } = request;
  if (given === undefined) throw etcdError("ElectionLeaderMissing");
  if (given.key.length === 0) throw etcdError("EmptyKey");
  const identity = identify(member, call);
  // As in etcd, a leader without a lease gets one here, so that its key does not stay forever.
  const lease = await member.leases.forSession(given.lease, identity);
  const revision = await proclaimAs(member, { leader: { ...given, lease }, call, identity }, value);
  return ProclaimResponse.create({ header: member.header(revision) });
}

interface Candidate {
  readonly leader: v3electionpb.LeaderKey;
  readonly call: ServerCall;
  readonly identity: Identity;
}

async function proclaimAs(member: Member, { leader, call, identity }: Candidate, value: Buffer): Promise<number> {
  const result = await member.kv.txn(
    TxnRequest.create({
      compare: [createdAt(leader.key, Number(leader.rev))],
      success: [putOperation(leader.key, { value, lease: leader.lease })],
    }),
    identity,
  );
  if (!result.succeeded) throw etcdError("ElectionNotLeader");
  return reportWrite(call, result).revision;
}

/** v3electionpb.Election/Resign: releases leadership; not an error if it is already lost. */
export async function resign(
  member: Member,
  request: v3electionpb.ResignRequest,
  call: ServerCall,
): Promise<v3electionpb.ResignResponse> {
  if (request.leader === undefined) throw etcdError("ElectionLeaderMissing");
  if (request.leader.key.length === 0) throw etcdError("EmptyKey");
  const revision = await resignAs(member, { leader: request.leader, call, identity: identify(member, call) });
  return ResignResponse.create({ header: member.header(revision) });
}

async function resignAs(member: Member, { leader, call, identity }: Candidate): Promise<number> {
  const requestDeleteRange = DeleteRangeRequest.create({ key: leader.key });
  const result = await member.kv.txn(
    TxnRequest.create({
      compare: [createdAt(leader.key, Number(leader.rev))],
      success: [RequestOp.create({ requestDeleteRange })],
    }),
    identity,
  );
  return reportWrite(call, result).revision;
}

/** v3electionpb.Election/Leader: the current leader. */
export async function leader(
  member: Member,
  request: v3electionpb.LeaderRequest,
  call: ServerCall,
): Promise<v3electionpb.LeaderResponse> {
  const result = await member.kv.range(oldestCandidate(request.name), identify(member, call));
  const oldest = result.payloads[0];
  if (oldest === undefined) throw etcdError("ElectionNoLeader");
  return LeaderResponse.create({ header: member.header(result.revision), kv: decodePayload(oldest) });
}

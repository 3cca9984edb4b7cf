import type { Clock } from "../../platform/base/index.ts";
import { EtcdError } from "../../platform/base/index.ts";
import {
  type ServerCall,
  type ServiceMethod,
  StatusCode,
  StatusError,
  serverStreaming,
  unary,
} from "../../wire/grpc/index.ts";
import { services } from "../../wire/protobuf/index.ts";
import type { Member } from "../core/index.ts";
import { campaign, leader, proclaim, resign } from "./election.ts";
import { lock, unlock } from "./lock.ts";
import { observe } from "./observe-election.ts";

/** v3lockpb.Lock and v3electionpb.Election: recipes on the key space that the server executes for its clients. */
export function concurrencyServices(member: Member, clock: Clock): readonly ServiceMethod[] {
  const locks = services["v3lockpb.Lock"];
  const elections = services["v3electionpb.Election"];
  return [
    unary(
      locks.Lock,
      asClient((request, call) => lock(member, request, call)),
    ),
    unary(
      locks.Unlock,
      asClient((request, call) => unlock(member, request, call)),
    ),
    unary(
      elections.Campaign,
      asClient((request, call) => campaign(member, request, call)),
    ),
    unary(
      elections.Proclaim,
      asClient((request, call) => proclaim(member, request, call)),
    ),
    unary(
      elections.Leader,
      asClient((request, call) => leader(member, request, call)),
    ),
    unary(
      elections.Resign,
      asClient((request, call) => resign(member, request, call)),
    ),
    serverStreaming(elections.Observe, async (request, call) => {
      try {
        const send = call.send.bind(call);
        call.onDrain(await observe(member, { request, call, clock, send }));
      } catch (error) {
        throw toRecipeStatus(error);
      }
    }),
  ];
}

/** Upstream etcd runs these services as its own client, so errors keep their text but not their code. */
function asClient<Request, Response>(
  handle: (request: Request, call: ServerCall) => Promise<Response>,
): (request: Request, call: ServerCall) => Promise<Response> {
  return (request, call) =>
    handle(request, call).catch((error: unknown) => {
      throw toRecipeStatus(error);
    });
}

function toRecipeStatus(error: unknown): unknown {
  return error instanceof EtcdError ? new StatusError(StatusCode.unknown, error.message) : error;
}

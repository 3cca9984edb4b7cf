import type { Clock } from "../../platform/base/index.ts";
import { EtcdError } from "../../platform/base/index.ts";
import { StatusCode, StatusError } from "../../wire/grpc/index.ts";
import { services } from "../../wire/protobuf/index.ts";
import type { Member } from "../core/index.ts";
import { campaign, leader, proclaim, resign } from "./election.ts";
import { lock, unlock } from "./lock.ts";
import { type Caller, type Method, serverStreaming, unary } from "./method.ts";
import { observe } from "./observe-election.ts";

/** v3lockpb.Lock and v3electionpb.Election: recipes on the key space that the server executes for its clients. */
export function concurrencyServices(member: Member, clock: Clock): readonly Method[] {
  const locks = services["v3lockpb.Lock"];
  const elections = services["v3electionpb.Election"];
  return [
    unary(
      locks.Lock,
      asClient((request, caller) => lock(member, request, caller)),
    ),
    unary(
      locks.Unlock,
      asClient((request, caller) => unlock(member, request, caller)),
    ),
    unary(
      elections.Campaign,
      asClient((request, caller) => campaign(member, request, caller)),
    ),
    unary(
      elections.Proclaim,
      asClient((request, caller) => proclaim(member, request, caller)),
    ),
    unary(
      elections.Leader,
      asClient((request, caller) => leader(member, request, caller)),
    ),
    unary(
      elections.Resign,
      asClient((request, caller) => resign(member, request, caller)),
    ),
    serverStreaming(elections.Observe, async (request, responses, caller) => {
      try {
        const send = responses.send.bind(responses);
        responses.onDrain(await observe(member, { request, caller, clock, send }));
      } catch (error) {
        throw recipeStatusOf(error);
      }
    }),
  ];
}

/** Upstream etcd runs these services as its own client, so errors keep their text but not their code. */
function asClient<Request, Response>(
  handle: (request: Request, caller: Caller) => Promise<Response>,
): (request: Request, caller: Caller) => Promise<Response> {
  return (request, caller) =>
    handle(request, caller).catch((error: unknown) => {
      throw recipeStatusOf(error);
    });
}

function recipeStatusOf(error: unknown): unknown {
  return error instanceof EtcdError ? new StatusError(StatusCode.unknown, error.message) : error;
}

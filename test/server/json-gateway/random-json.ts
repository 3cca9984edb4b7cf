// Requests as clients may write them: random messages in random spellings, and some that are broken.
import { fc } from "../../../src/platform/base/testing/fast-check.ts";
import { writeMessage } from "../../../src/wire/json/index.ts";
import type { Codec, MethodDescriptor } from "../../../src/wire/protobuf/index.ts";
import { type AnyCodec, services } from "../../../src/wire/protobuf/index.ts";
import * as random from "../../conformance/random-requests.ts";

export interface RandomJson {
  readonly path: string;
  /** Of the method, to look up known differences. */
  readonly rpc: string;
  readonly isBroken: boolean;
  build(deps: random.Revisions): string;
}

const KV = services["etcdserverpb.KV"];
const Lease = services["etcdserverpb.Lease"];

/** Makes the random choices for a text by cycling through a fixed list of numbers. */
class Dice {
  readonly #numbers: readonly number[];
  #next = 0;

  constructor(numbers: readonly number[]) {
    this.#numbers = numbers;
  }

  below(bound: number): number {
    return this.#numbers[this.#next++ % this.#numbers.length]! % bound;
  }
}

function camelCase(name: string): string {
  return name.replace(/_([a-z])/g, (_, letter: string) => letter.toUpperCase());
}

function respelled(text: string, dice: Dice): string {
  return text
    .replace(/"(\w+)":/g, (_, name: string) => {
      const blank = [" ", "", "\n"][dice.below(3)]!;
      return `"${dice.below(2) === 0 ? name : camelCase(name)}"${blank}:${blank}`;
    })
    .replace(/"(-?\d+)"/g, (whole, digits: string) => (dice.below(2) === 0 ? digits : whole))
    .replace(/\{(?=")/g, () => (dice.below(8) === 0 ? '{"unheard":[{"of":null}],' : "{"));
}

const scraps = ['"', "}", "{", ",", "null", "1.5", "\\u12", "[", "é", "-", ":", " "];

/** protojson 1.36.11 and earlier, as in upstream etcd 3.7.4, ignore what follows a number between quotes. */
const numberWithTail = /"-?\d+(?:\.\d+)?[^"\w.+-]/;

function broken(text: string, dice: Dice): string {
  const at = dice.below(text.length + 1);
  const end = at + dice.below(4);
  const changed = text.slice(0, at) + scraps[dice.below(scraps.length)] + text.slice(end);
  return numberWithTail.test(changed) ? text.slice(0, at) : changed;
}

function request<Request, Response>(
  path: string,
  { path: rpc, request: codec }: MethodDescriptor<Request, Response>,
  messages: fc.Arbitrary<random.Build<Request>>,
): fc.Arbitrary<RandomJson> {
  const numbers = fc.array(fc.nat(), { minLength: 40, maxLength: 40 });
  return fc.tuple(messages, numbers, fc.nat(9)).map(([build, faces, chance]) => {
    // Upstream etcd does not respond to a stream whose first message is invalid; the appliance returns an error.
    const isBroken = chance === 0 && !rpc.endsWith("LeaseKeepAlive");
    return {
      path: `/v3/${path}`,
      rpc,
      isBroken,
      build(deps) {
        const dice = new Dice(faces);
        const text = respelled(jsonOf(codec, build(deps)), dice);
        return isBroken ? broken(text, dice) : text;
      },
    };
  });
}

function jsonOf<T>(codec: Codec<T>, message: T): string {
  return [...writeMessage(codec as unknown as AnyCodec, codec.encode(message))].join("");
}

export const randomJson: fc.Arbitrary<RandomJson> = fc.oneof(
  { weight: 30, arbitrary: request("kv/put", KV.Put, random.put) },
  { weight: 25, arbitrary: request("kv/range", KV.Range, random.range) },
  { weight: 10, arbitrary: request("kv/deleterange", KV.DeleteRange, random.deleteRange) },
  { weight: 25, arbitrary: request("kv/txn", KV.Txn, random.txn) },
  { weight: 3, arbitrary: request("kv/compaction", KV.Compact, random.compaction) },
  { weight: 6, arbitrary: request("lease/grant", Lease.LeaseGrant, random.leaseGrant) },
  { weight: 3, arbitrary: request("lease/revoke", Lease.LeaseRevoke, random.leaseRevoke) },
  { weight: 3, arbitrary: request("lease/timetolive", Lease.LeaseTimeToLive, random.leaseTimeToLive) },
  { weight: 3, arbitrary: request("lease/keepalive", Lease.LeaseKeepAlive, random.leaseKeepAlive) },
);

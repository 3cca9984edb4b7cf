// Data in the v2 store, and all that can be read of it.
import assert from "node:assert/strict";
import type { SeededRandom } from "../../../src/platform/base/testing/seeded-random.ts";
import { requestV2, type V2Request } from "./v2-client.ts";

const names = ["a", "b", "c", "_d"];

/** Writes of all kinds, also some that are rejected. */
export async function writeV2(endpoint: string, random: SeededRandom, requests: number): Promise<void> {
  const pick = (from: readonly string[]): string => from[random.below(from.length)]!;
  const path = (): string => `/v2/keys${Array.from({ length: 1 + random.below(3) }, () => `/${pick(names)}`).join("")}`;
  const kinds: readonly (() => V2Request)[] = [
    () => ({ method: "PUT", path: path(), body: `value=${random.below(1_000)}` }),
    () => ({ method: "PUT", path: path(), body: `value=${random.below(1_000)}&ttl=5000` }),
    () => ({ method: "PUT", path: path(), body: "ttl=6000&refresh=true&prevExist=true" }),
    () => ({ method: "PUT", path: path(), body: "value=new&prevExist=false" }),
    () => ({ method: "POST", path: path(), body: "value=in+order" }),
    () => ({ method: "PUT", path: `${path()}/dir`, body: "dir=true" }),
    () => ({ method: "DELETE", path: `${path()}?recursive=${random.below(4) === 0}` }),
  ];
  for (let n = 0; n < requests; n++) {
    const { status, body } = await requestV2(endpoint, kinds[random.below(kinds.length)]!());
    // Members of 3.5 reject a new TTL for a directory in this way.
    assert.ok(status < 500 || body.includes("Not a file ()"), `status ${status}: ${body}`);
  }
}

/** All keys, those that are hidden, the index, and the users. */
export async function v2StateOf(endpoint: string): Promise<unknown> {
  const get = async (path: string): Promise<unknown> => {
    const { status, headers, body } = await requestV2(endpoint, { method: "GET", path: `/v2${path}` });
    // How much of a TTL is left depends on when the response was written.
    return { status, index: headers["x-etcd-index"], body: body.replace(/"ttl":\d+/g, '"ttl":0') };
  };
  return {
    keys: await get("/keys?recursive=true&sorted=true&quorum=true"),
    hidden: await get("/keys/_d?recursive=true&sorted=true"),
    users: await get("/auth/users"),
  };
}

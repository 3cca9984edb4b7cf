// Goal: SIGTERM stops a busy member cleanly, and a restart has everything it acknowledged. Method: writers without
// pauses and watchers that never end by themselves, then the signal; the time until the exit is printed (the promise is
// one second), and after a restart a read of all keys must fit the history.
import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { etcdserverpb, services } from "../../../src/wire/protobuf/index.ts";
import { EtcdClient } from "../../support/etcd-client.ts";
import { GrpcClient } from "../../support/grpc-client.ts";
import { PartialHistory, type RecordedClient } from "../../support/history/partial-history.ts";
import { temporaryDirectory } from "../../support/temporary-directory.ts";
import { MemberProcess } from "./member-process.ts";

const { WatchCreateRequest, WatchRequest } = etcdserverpb;
const writers = 32;
const watchers = 50;
/** Acknowledged writes of each writer before the signal comes. */
const putsBefore = 50;

async function start(t: TestContext, dataDir: string): Promise<{ member: MemberProcess; client: RecordedClient }> {
  const member = await MemberProcess.start(dataDir);
  const client = new EtcdClient(member.endpoint);
  t.after(() => client.close());
  t.after(() => member.kill());
  return { member, client: { name: "client", call: (method, request) => client.request(method, request) } };
}

async function openWatchers(client: GrpcClient): Promise<void> {
  const shape = services["etcdserverpb.Watch"].Watch;
  const createRequest = WatchCreateRequest.create({ key: Buffer.from("w"), rangeEnd: Buffer.from("x") });
  for (let n = 0; n < watchers; n++) {
    const stream = client.stream(shape);
    stream.send(WatchRequest.create({ createRequest }));
    await stream.next();
  }
}

test("SIGTERM under load stops the member cleanly and loses nothing", async (t) => {
  const dataDir = await temporaryDirectory(t);
  const { member, client } = await start(t, dataDir);
  const watching = new GrpcClient(member.endpoint);
  t.after(() => watching.close());
  await openWatchers(watching);
  const history = new PartialHistory("w/");
  const write = async (puts: number): Promise<void> => {
    for (let n = 0; n < puts; n++) await history.put(client, history.newKey(), { valueBytes: 256 });
  };
  const warmUps = Array.from({ length: writers }, () => write(putsBefore));
  const ended = Promise.allSettled(warmUps.map((warmUp) => warmUp.then(() => write(Number.POSITIVE_INFINITY))));
  await Promise.all(warmUps);
  const signalledMs = performance.now();
  const exit = await member.stop();
  console.log(`stopped in ${Math.round(performance.now() - signalledMs)} ms`);
  assert.deepEqual(exit, { code: null, signal: "SIGTERM" });
  assert.match(member.log.text, /closed etcd server/);
  await ended;
  await history.read((await start(t, dataDir)).client);
  history.assertLinearizable();
});

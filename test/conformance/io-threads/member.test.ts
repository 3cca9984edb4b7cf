import "./enable.ts";
import assert from "node:assert/strict";
import { once } from "node:events";
import { connect } from "node:net";
import { test } from "node:test";
import { freeAddress } from "../../support/addresses.ts";
import { EtcdProcess } from "../../support/etcd-process.ts";
import { ownCommand } from "../../support/own-command.ts";
import { temporaryDirectory } from "../../support/temporary-directory.ts";

const withinMs = 60_000;

test("clients that wait for a member's start go to a thread, and a stop closes their streams", async (t) => {
  const clients = [await freeAddress(), await freeAddress()];
  const peers = [await freeAddress(), await freeAddress()];
  const members: EtcdProcess[] = [];
  t.after(() => Promise.all(members.map((member) => member.kill())));
  const directory = await temporaryDirectory(t);
  const start = (at: number): EtcdProcess => {
    const member = new EtcdProcess([
      ...ownCommand("etcd"),
      `--name=m${at}`,
      `--data-dir=${directory}/${at}`,
      `--listen-client-urls=http://${clients[at]}`,
      `--advertise-client-urls=http://${clients[at]}`,
      `--listen-peer-urls=http://${peers[at]}`,
      `--initial-advertise-peer-urls=http://${peers[at]}`,
      `--initial-cluster=m0=http://${peers[0]},m1=http://${peers[1]}`,
    ]);
    members.push(member);
    return member;
  };
  const first = start(0);
  assert.ok(await first.log.shows(/serving peer traffic/, { from: 0, withinMs }), first.log.tail);
  const { hostname, port } = new URL(`http://${clients[0]}`);
  const [waiting, impatient] = [connect(Number(port), hostname), connect(Number(port), hostname)];
  await Promise.all([once(waiting, "connect"), once(impatient, "connect")]);
  const watch = '{"create_request":{"key":"YQ=="}}';
  waiting.write(`POST /v3/watch HTTP/1.1\r\nHost: localhost\r\nContent-Length: ${watch.length}\r\n\r\n${watch}`);
  impatient.resetAndDestroy();

  start(1);
  assert.match(String(await once(waiting, "data")), /^HTTP\/1.1 200 OK/);
  const [exit] = await Promise.all([first.stop(withinMs), once(waiting.resume(), "close")]);
  assert.equal(exit?.signal, "SIGTERM");
  assert.ok(await first.log.shows(/closed etcd server/, { from: 0, withinMs }), first.log.tail);
  assert.match(first.log.text, /started an I\/O thread/);
  assert.doesNotMatch(first.log.text, /cannot pass a connection|internal error/);
});

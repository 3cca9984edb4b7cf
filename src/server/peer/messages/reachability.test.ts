import assert from "node:assert/strict";
import { test } from "node:test";
import { ManualClock } from "../../../platform/base/testing/manual-clock.ts";
import { UrlPicker } from "../http/client.ts";
import { noPeerMetrics } from "../port.ts";
import { Reachability } from "./reachability.ts";

const refused = Object.assign(new Error("connect ECONNREFUSED"), { code: "ECONNREFUSED" });
const [one, two] = ["http://one:2380", "http://two:2380"] as const;

function start(urls: readonly string[]) {
  const counts = { gone: 0 };
  const nothing = (): void => undefined;
  const picker = new UrlPicker(urls);
  const reachability = new Reachability("a", {
    clock: new ManualClock(),
    logger: { debug: nothing, info: nothing, warn: nothing, error: nothing },
    metrics: noPeerMetrics,
    picker,
    onGone: () => void counts.gone++,
  });
  const open = (): void => {
    reachability.streamOpened();
    reachability.streamOpened();
  };
  const breakOff = (): void => {
    reachability.streamClosed("reset");
    reachability.streamClosed("reset");
  };
  return { reachability, picker, counts, open, breakOff };
}

test("a member is gone once its streams broke and all of its URLs refuse, which is reported once", () => {
  const { reachability, counts, open, breakOff } = start([one, two]);
  open();
  breakOff();
  reachability.dialFailed(one, refused);
  assert.equal(counts.gone, 0);
  reachability.dialFailed(two, refused);
  assert.equal(counts.gone, 1);
  reachability.dialFailed(one, refused);
  reachability.dialFailed(two, refused);
  assert.equal(counts.gone, 1);
  open();
  breakOff();
  reachability.dialFailed(two, refused);
  reachability.dialFailed(one, refused);
  assert.equal(counts.gone, 2);
});

test("a member that was never reached, or has a stream open, is not gone", () => {
  const { reachability, counts, open } = start([one]);
  reachability.dialFailed(one, refused);
  open();
  reachability.streamClosed("reset");
  reachability.dialFailed(one, refused);
  assert.equal(counts.gone, 0);
  reachability.streamClosed("reset");
  reachability.dialFailed(one, refused);
  assert.equal(counts.gone, 1);
});

test("a member that only read streams is gone once those have closed and it refuses", () => {
  const { reachability, counts } = start([one]);
  for (const exits of [0, 1]) {
    reachability.attached();
    reachability.dialFailed(one, refused);
    reachability.detached();
    assert.equal(counts.gone, exits);
    reachability.dialFailed(one, refused);
    assert.equal(counts.gone, exits + 1);
  }
});

test("a member that stops reading is not gone if it reads again, or has a stream open", () => {
  const { reachability, counts } = start([one]);
  reachability.attached();
  reachability.detached();
  reachability.attached();
  reachability.dialFailed(one, refused);
  reachability.streamOpened();
  reachability.detached();
  reachability.dialFailed(one, refused);
  assert.equal(counts.gone, 0);
});

test("an exit is reported once, whenever the streams that the member read are found closed", () => {
  for (const refusalsBefore of [0, 1, 2]) {
    const { reachability, counts, open, breakOff } = start([one, two]);
    open();
    reachability.attached();
    breakOff();
    const urls = [one, two];
    for (const url of urls.slice(0, refusalsBefore)) reachability.dialFailed(url, refused);
    reachability.detached();
    for (const url of urls.slice(refusalsBefore)) reachability.dialFailed(url, refused);
    assert.equal(counts.gone, 1);
    for (const url of urls) reachability.dialFailed(url, refused);
    assert.equal(counts.gone, 1);
  }
});

test("a stream closed by this member means nothing", () => {
  const { reachability, counts, open } = start([one]);
  open();
  reachability.streamClosed();
  reachability.streamClosed();
  reachability.dialFailed(one, refused);
  assert.equal(counts.gone, 0);
});

test("a URL that responds or times out no longer counts as refusing, nor does a new one", () => {
  const { reachability, picker, counts, open, breakOff } = start([one, two]);
  open();
  breakOff();
  reachability.dialFailed(one, refused);
  reachability.dialFailed(one, "no response within 5000 ms");
  reachability.dialFailed(two, refused);
  assert.equal(counts.gone, 0);
  picker.update([two, "http://three:2380"]);
  reachability.dialFailed(two, refused);
  assert.equal(counts.gone, 0);
});

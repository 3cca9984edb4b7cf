import assert from "node:assert/strict";
import { test } from "node:test";
import { requireUpstream, startUpstreamEtcd } from "../../../../test/support/upstream.ts";
import { services } from "../../../wire/protobuf/index.ts";
import { Metrics } from "./metrics.ts";

interface ScrapedFamily {
  readonly type: string;
  /** Label names of a sample, without "le". */
  labels: string[];
  readonly bounds: Set<string>;
}

/** Families by name, with everything visible from the outside. */
function parsePage(text: string): Map<string, ScrapedFamily> {
  const families = new Map<string, ScrapedFamily>();
  for (const line of text.split("\n")) {
    const type = /^# TYPE (\S+) (\S+)$/.exec(line);
    if (type !== null) {
      families.set(type[1]!, { type: type[2]!, labels: [], bounds: new Set() });
      continue;
    }
    const sample = /^([a-zA-Z_:]+)(?:\{(.*)\})? \S+$/.exec(line);
    if (sample === null) continue;
    const name = sample[1]!;
    const family = families.get(name) ?? families.get(name.replace(/_(bucket|sum|count)$/, ""));
    if (family === undefined) continue;
    const labels = [...(sample[2] ?? "").matchAll(/([a-zA-Z_]+)="((?:[^"\\]|\\.)*)"/g)];
    family.labels = labels
      .map((m) => m[1]!)
      .filter((label) => label !== "le")
      .sort();
    for (const [, label, value] of labels) if (label === "le") family.bounds.add(value!);
  }
  return families;
}

test("a scrape shows measured values under all their names", async () => {
  const metrics = new Metrics();
  metrics.etcd.etcd_mvcc_put_total.inc(3);
  metrics.etcd.etcd_network_peer_sent_bytes_total.labels("8e9e05c52164694d").inc(10);
  metrics.etcd.etcd_server_apply_duration_seconds.labels("v3", "Put", "true").observe(0.00015);
  const { text } = await metrics.scrape();
  assert.match(text, /^etcd_mvcc_put_total 3$/m);
  assert.match(text, /^etcd_debugging_mvcc_put_total 3$/m);
  assert.match(text, /^etcd_network_peer_sent_bytes_total\{To="8e9e05c52164694d"\} 10$/m);
  assert.match(text, /op="Put",success="true",version="v3",le="0.0002"\} 1$/m);
  assert.match(text, /^process_resident_memory_bytes \d{7,}$/m);
  assert.match(text, /^promhttp_metric_handler_requests_in_flight 1$/m);
  assert.match((await metrics.scrape()).text, /requests_total\{code="200"\} 1$/m);
});

test("grpc_server_handling_seconds is on the extensive page only", async () => {
  assert.doesNotMatch((await new Metrics().scrape()).text, /grpc_server_handling_seconds/);
  const { text } = await new Metrics({ extensive: true }).scrape();
  assert.match(text, /grpc_server_handling_seconds/);
});

test("every family of upstream etcd exists with the same type, labels and buckets", async (t) => {
  if (requireUpstream(t, "etcd") === undefined) return;
  const upstream = await startUpstreamEtcd(t, ["--metrics", "extensive"]);
  const theirs = parsePage(await (await fetch(`${upstream.clientUrl}/metrics`)).text());
  const metrics = new Metrics({ extensive: true });
  for (const service of Object.values(services)) {
    for (const method of Object.values(service)) metrics.grpc.method(method);
  }
  for (const family of Object.values(metrics.etcd)) {
    if ("labelNames" in family) {
      const values = family.labelNames.map(() => "x");
      (family.labels as (...values: string[]) => unknown).apply(family, values);
    }
  }
  const appliance = parsePage((await metrics.scrape()).text);

  assert.ok(theirs.size > 80, "the upstream page was read");
  for (const [name, family] of theirs) {
    if (name.startsWith("go_")) continue;
    assert.deepEqual(appliance.get(name), family, name);
  }
});

test("every RPC of upstream etcd has the same series at 0", async (t) => {
  if (requireUpstream(t, "etcd") === undefined) return;
  const upstream = await startUpstreamEtcd(t);
  const series = (text: string): Set<string> =>
    new Set(
      [...text.matchAll(/^(grpc_server_\w+)\{(.*)\} \d+$/gm)].map(
        (m) => `${m[1]} ${m[2]!.split(",").sort().join(",")}`,
      ),
    );
  const metrics = new Metrics();
  for (const service of Object.values(services)) {
    for (const method of Object.values(service)) metrics.grpc.method(method);
  }
  const theirs = series(await (await fetch(`${upstream.clientUrl}/metrics`)).text());
  const appliance = series((await metrics.scrape()).text);
  const missing = [...theirs].filter((line) => !appliance.has(line));
  assert.ok(theirs.size > 700);
  assert.deepEqual(missing, []);
});

test("concurrent scrapes share a rendering, which begins after they have arrived", async () => {
  const metrics = new Metrics();
  let renderings = 0;
  metrics.etcd.etcd_server_has_leader.readFrom(() => ++renderings);
  const pages = await Promise.all(Array.from({ length: 20 }, () => metrics.scrape()));
  assert.equal(renderings, 2);
  assert.match(pages.at(-1)!.text, /^etcd_server_has_leader 2$/m);
});

test("the page is rendered after a pause during a flood of scrapes, and otherwise at once", async (t) => {
  const metrics = new Metrics();
  await metrics.prepare();
  const timers = t.mock.method(globalThis, "setTimeout", (run: () => void) => setImmediate(run));
  const pausesFor = async (scrapes: number): Promise<unknown[]> => {
    timers.mock.resetCalls();
    await Promise.all(Array.from({ length: scrapes }, () => metrics.scrape()));
    return timers.mock.calls.map((call) => call.arguments[1]);
  };
  assert.deepEqual([await pausesFor(20), await pausesFor(8)], [[250], []]);
});

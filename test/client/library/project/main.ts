// A project that has installed the package: see scripts/npm-install.full.test.ts.
import { Client, compare, EtcdError, op, type WatchEvent } from "etcd-appliance/client";
import { startEtcd, type TestEtcd } from "etcd-appliance/testing";

const etcd: TestEtcd = await startEtcd();
const client = new Client(etcd.clientOptions);

const changes = client.watch({ prefix: "stock/" });
await changes.ready();
const outcome = await client.transaction({
  if: [compare("stock/tea").isAbsent()],
  do: [op.put("stock/tea", "5"), op.get("stock/tea")],
  else: [op.delete("stock/tea")],
});
if (outcome.succeeded) {
  // Compiles only if the types are right: the second result is a key-value, or undefined.
  const value: string | undefined = outcome.results[1]?.value;
  console.log("stored", value);
} else {
  const deleted: number = outcome.results[0].deleted;
  console.log("deleted", deleted);
}
const first: IteratorResult<WatchEvent, undefined> = await changes.next();
if (first.done !== true && first.value.type === "put") console.log("seen", first.value.value);

const response: number = await client.lock("one", (signal: AbortSignal) => (signal.aborted ? 0 : 42));
console.log("locked", response);
try {
  await client.get("stock/tea", { revision: 1_000 });
} catch (error) {
  if (error instanceof EtcdError) console.log("refused", error.code, error.retry);
}
await client.close();
await etcd.stop();

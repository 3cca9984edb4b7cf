// The two servers of a comparison. The subject is the appliance. ETCD_TEST_SUBJECT=upstream replaces it with a second
// upstream etcd, which must not differ in anything: that tests the comparison itself.
import { type ServerKind, TestServer } from "./server.ts";

export interface ServerPair {
  readonly subject: TestServer;
  readonly upstream: TestServer;
}

function subjectKind(): ServerKind {
  return process.env.ETCD_TEST_SUBJECT === "upstream" ? "upstream" : "appliance";
}

/** Both with new data. The caller stops them. */
export async function startPair(extraArgs: readonly string[] = []): Promise<ServerPair> {
  const [subject, upstream] = await Promise.allSettled([
    TestServer.start(subjectKind(), extraArgs),
    TestServer.start("upstream", extraArgs),
  ]);
  if (subject.status === "fulfilled" && upstream.status === "fulfilled") {
    return { subject: subject.value, upstream: upstream.value };
  }
  for (const result of [subject, upstream]) {
    if (result.status === "fulfilled") await result.value.stop();
  }
  throw subject.status === "rejected" ? subject.reason : (upstream as PromiseRejectedResult).reason;
}

export async function stopPair(pair: ServerPair): Promise<void> {
  await Promise.all([pair.subject.stop(), pair.upstream.stop()]);
}

/** Runs the same on both at the same time. */
export async function onBoth<T>(
  pair: ServerPair,
  work: (server: TestServer) => Promise<T>,
): Promise<{ subject: T; upstream: T }> {
  const [subject, upstream] = await Promise.all([work(pair.subject), work(pair.upstream)]);
  return { subject, upstream };
}

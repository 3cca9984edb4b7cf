// More commands that run until they are stopped: formats, errors and input of watch and lock, and leases, whose timers
// take ten seconds.
import { upstreamEtcdctl } from "../../support/upstream.ts";
import { conversation } from "./conversation.ts";

const watches = [
  "watch a --rev=1",
  "watch a --rev=3 --prev-kv",
  "watch '' --prefix --rev=1",
  "watch a c --rev=1",
  "watch b --prefix --rev=1 --prev-kv",
  "watch '' --prefix --rev=1 -w json",
  "watch '' --prefix --rev=1 --prev-kv -w fields",
  "watch '' --prefix --rev=1 --hex",
] as const;

conversation("watch shows the history of a key, a range and a prefix in every format", async (talk) => {
  await talk.run("put a 1");
  await talk.run("put b 2");
  await talk.run("put a 3");
  await talk.run("txn", "\nput b two\nput bb 3\nput a 4\n\n\n");
  await talk.run("del a");
  await talk.run("del b --prefix");
  await talk.run("put a end-of-a");
  await talk.run("put bend end-of-b");
  for (const watch of watches) {
    const json = watch.endsWith("json");
    const seesOnlyA = watch.startsWith("watch a --");
    const last = seesOnlyA ? "end-of-a" : "end-of-b";
    const hex = [...last].map((c) => `\\\\x${c.charCodeAt(0).toString(16)}`).join("");
    const base64 = Buffer.from(last).toString("base64");
    const output = watch.endsWith("--hex") ? hex : json ? base64 : last;
    await talk.noteAfter(watch, talk.start(watch), new RegExp(output));
  }
});

conversation("watch runs a command for each event", async (talk) => {
  await talk.run("put k 'a value'");
  await talk.run("del k");
  await talk.run("put k last");
  const watch =
    "watch k --rev=1 -- sh -c 'echo $ETCD_WATCH_REVISION $ETCD_WATCH_EVENT_TYPE $ETCD_WATCH_KEY $ETCD_WATCH_VALUE'";
  await talk.noteAfter(watch, talk.start(watch), /"last"\n/);
});

conversation("watch ends if its command fails", async (talk) => {
  await talk.run("put k 1");
  for (const command of ["sh -c 'exit 3'", "no-such-program", "sh -c 'kill $$'"]) {
    const watch = `watch k --rev=1 -- ${command}`;
    await talk.note(watch, talk.start(watch));
  }
  for (const words of ["", "--rev=1", "a b --prefix", "k --", "k -w no"]) {
    await talk.run(`! watch ${words}`);
  }
  const env = { ETCDCTL_WATCH_KEY: "k" };
  await talk.note("watch k", talk.start("watch k", env));
  await talk.note("watch k -- echo", talk.start("watch k -- echo", env));
  await talk.note("watch", talk.start("watch", { ETCDCTL_WATCH_RANGE_END: "z" }));
});

conversation("watch -i ends with its input, and at a line with invalid flags", async (talk) => {
  for (const line of ["", "nonsense\n\nwatch\n", "watch k --nonsense\n", "watch k --\n"]) {
    const watch = talk.start("watch -i");
    watch.say(line);
    watch.endInput();
    await talk.note("watch -i", watch);
  }
});

conversation("watch reads its keys from the environment", async (talk) => {
  await talk.run("put a 1");
  await talk.run("put b last");
  const env = { ETCDCTL_WATCH_KEY: "a", ETCDCTL_WATCH_RANGE_END: "c" };
  await talk.noteAfter("watch --rev=1", talk.start("watch --rev=1", env), /last/);
});

conversation("watch -i runs several watches and requests progress", async (talk) => {
  await talk.run("put k 1");
  await talk.run("put p/1 1");
  const watch = talk.start("watch -i");
  watch.say("watch k --rev=1\n");
  await watch.until(/k\n1\n/);
  watch.say("watch p/ --prefix --rev=1 --prev-kv\n");
  await watch.until(/p\/1\n1\n/);
  watch.say("nonsense\n");
  await talk.run("put k 2");
  await watch.until(/k\n2\n/);
  await talk.run("put p/1 2");
  await watch.until(/p\/1\n2\n/);
  watch.say("progress\n");
  // Sent to each of the two watches.
  await talk.noteAfter("watch -i", watch, /progress notify: 5\nprogress notify: 5\n/);
});

conversation("lock runs a command and unlocks", async (talk) => {
  const lock = "lock mutex -- sh -c 'echo held: $ETCD_LOCK_KEY $ETCD_LOCK_REV; exit 3'";
  await talk.note(lock, talk.start(lock));
  // A time below a second is ignored: the lease has the client library's default.
  const ttl = `${upstreamEtcdctl} lease timetolive \${ETCD_LOCK_KEY#mutex/} | grep -o TTL.[0-9]*`;
  const brief = `lock mutex --ttl=0 -- sh -c '${ttl}'`;
  await talk.note(brief, talk.start(brief));
  const again = "lock mutex echo again";
  await talk.note(again, talk.start(again));
  for (const command of ["no-such-program", "sh -c 'kill $$'"]) {
    const failing = `lock mutex -- ${command}`;
    await talk.note(failing, talk.start(failing));
  }
  await talk.run("get mutex --prefix");
  await talk.run("! lock");
});

conversation("lease keep-alive renews until the lease is gone", async (talk) => {
  // Renewed after a third of this time, which must be enough for a busy machine to start the program.
  await talk.run("lease grant 12");
  const keepAlive = talk.start("lease keep-alive $lease1");
  await keepAlive.until(/TTL\(12\)\n[\s\S]*TTL\(12\)\n/);
  await talk.run("lease revoke $lease1");
  await talk.note("lease keep-alive $lease1", keepAlive);
});

conversation("keys are deleted when their lease expires", async (talk) => {
  // Enough for a busy machine to put both keys.
  await talk.run("lease grant 10");
  await talk.run("put b 1 --lease=$lease1");
  await talk.run("put a 1 --lease=$lease1");
  const watch = talk.start("watch '' --prefix --rev=1");
  await talk.noteAfter("watch '' --prefix --rev=1", watch, /(DELETE[\s\S]*){2}/);
  await talk.run("lease timetolive $lease1");
  await talk.run("lease list");
  await talk.run("get '' --prefix -w json");
});

// Commands that run until they are stopped: watch, lock and elect, by both etcdctl on both servers. Each test waits for
// output, never for time to pass.
import { conversation, type InteractiveSession } from "./conversation.ts";

conversation("watch shows events while it runs", async (talk) => {
  const commands = ["watch k", "watch k --prev-kv", "watch '' --prefix -w json"];
  // A watcher does not report that it is ready: it starts at the next revision, and waits for a first event of its own.
  const running = commands.map((command) => ({
    command: `${command} --rev=2`,
    conversation: talk.start(`${command} --rev=2`),
  }));
  await talk.run("put k first");
  for (const { conversation } of running) await conversation.until(/first|Zmlyc3Q=/);
  await talk.run("put k second");
  await talk.run("put other x");
  await talk.run("del k");
  await talk.run("txn", "\nput k third\nput l x\n\n\n");
  await talk.run("put k last");
  for (const { command, conversation } of running) {
    await talk.noteAfter(command, conversation, /last|bGFzdA==/);
  }
});

conversation("watch is cancelled if its history is compacted", async (talk) => {
  for (const value of [1, 2, 3, 4, 5]) await talk.run(`put k ${value}`);
  await talk.run("compaction 4");
  for (const watch of ["watch k --rev=2", "watch k --rev=3 -w json", "watch k --rev=3 -w fields"]) {
    await talk.note(watch, talk.start(watch));
  }
  // The compacted revision itself can still be watched.
  await talk.noteAfter("watch k --rev=4", talk.start("watch k --rev=4"), /\n5\n/);
});

conversation("lock is held by one client at a time", async (talk) => {
  const first = talk.start("lock mutex");
  await first.until(/mutex\/[0-9a-f]+\n/);
  const second = talk.start("lock mutex --ttl=20");
  // The second one waits as soon as its key exists.
  await twoKeys(talk);
  await talk.run("get mutex --prefix --keys-only");
  first.kill("SIGINT");
  await talk.note("lock mutex", first);
  await second.until(/mutex\/[0-9a-f]+\n/);
  await talk.run("get mutex --prefix --keys-only");
  second.kill("SIGINT");
  await talk.note("lock mutex --ttl=20", second);
  await talk.run("get mutex --prefix --keys-only");
  await talk.run("lease list");
});

/** Resolves when there are two keys with the lock's name. */
async function twoKeys(talk: InteractiveSession): Promise<void> {
  const watch = talk.start("watch mutex --prefix --rev=1");
  await watch.until(/PUT[\s\S]*PUT/);
  watch.kill("SIGINT");
  await watch.end();
}

conversation("elect has one leader at a time, and -l listens", async (talk) => {
  const listener = talk.start("elect -l race");
  const first = talk.start("elect race one");
  await first.until(/race\/[0-9a-f]+\none\n/);
  await listener.until(/race\/[0-9a-f]+\none\n/);
  const second = talk.start("elect race two");
  await talk.run("get race --prefix --print-value-only --limit=1");
  first.kill("SIGINT");
  await talk.note("elect race one", first);
  await second.until(/race\/[0-9a-f]+\ntwo\n/);
  await listener.until(/race\/[0-9a-f]+\ntwo\n/);
  second.kill("SIGINT");
  await talk.note("elect race two", second);
  listener.kill("SIGINT");
  await talk.note("elect -l race", listener);
  await talk.run("get race --prefix");
  await talk.run("! elect");
  await talk.run("! elect race one two");
});

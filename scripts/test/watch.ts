// `npm test -- --watch`. Node's own watch mode follows imports, so it would miss the sources of the built programs.
import { watch } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";

const watchedDirectories = ["src", "test", "scripts", "bench"];
/** An editor or a formatter saves in several steps. */
const debounceMs = 100;

/** Runs now and after each change of a source file. Changes during a run cause one more run. */
export async function runOnChanges(root: string, run: () => Promise<unknown>): Promise<never> {
  let change = Promise.withResolvers<void>();
  for (const directory of watchedDirectories) {
    watch(join(root, directory), { recursive: true }, (_, name) => {
      if (/\.(tsx?|[cm]js|css)$/.test(name ?? "")) change.resolve();
    });
  }
  for (;;) {
    // A build fails while an edit is incomplete.
    await run().catch((error: Error) => console.error(error.message));
    console.log("\nwaiting for changes; press Ctrl-C to stop");
    await change.promise;
    await sleep(debounceMs);
    change = Promise.withResolvers();
  }
}

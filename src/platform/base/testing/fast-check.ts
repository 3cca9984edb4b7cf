// fast-check, seeded with TEST_SEED. Without a seed it would choose a new one in every run, so the linter forbids
// importing it directly.
import * as fc from "fast-check";
import { testSeed } from "./test-run.ts";

fc.configureGlobal({ seed: testSeed });

export type { Arbitrary } from "fast-check";
export { fc };

/** Like `fc.assert`, but returns a failure instead of throwing it, for tests that report it in their own way. */
export function checkProperty<T>(property: fc.Property<T>, parameters: fc.Parameters<T>): Promise<fc.RunDetails<T>> {
  return new Promise((resolve, reject) => {
    const plugins = [() => ({ onAllRunsComplete: resolve })];
    fc.assert(property, { ...parameters, plugins, noDefaultPlugins: true }).catch(reject);
  });
}

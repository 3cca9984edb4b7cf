// fast-check, seeded with TEST_SEED. Without a seed it would choose a new one in every run, so the linter forbids
// importing it directly.
import fc from "fast-check";
import { testSeed } from "./test-run.ts";

fc.configureGlobal({ seed: testSeed });

export type { Arbitrary } from "fast-check";
export { fc };

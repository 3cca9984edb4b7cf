import { test } from "node:test";
import { testSeeds } from "../../../src/platform/base/testing/test-run.ts";
import { compareReplicas } from "./compare-replicas.ts";

for (const seed of testSeeds(6)) {
  test(`replicas in any condition apply a log alike, and as the model does (seed ${seed})`, () =>
    compareReplicas(seed));
}

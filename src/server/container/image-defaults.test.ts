import assert from "node:assert/strict";
import { test } from "node:test";
import { resolveSettings } from "../../platform/config/index.ts";
import { withoutOverriddenDefaults } from "./image-defaults.ts";

async function importsInImage(variables: Record<string, string>, ...argv: string[]): Promise<boolean> {
  const env = withoutOverriddenDefaults({ ETCD_IMPORT_UPSTREAM_DATA: "true", ...variables }, argv);
  const resolution = await resolveSettings({ argv, env, readFile: () => assert.fail("no file is read") });
  assert.equal(resolution.kind, "run");
  return resolution.settings.importUpstreamData;
}

test("the image imports upstream's data unless the variable or the flag says otherwise", async () => {
  assert.equal(await importsInImage({}), true);
  assert.equal(await importsInImage({ ETCD_IMPORT_UPSTREAM_DATA: "false" }), false);
  assert.equal(await importsInImage({}, "--import-upstream-data=false"), false);
});

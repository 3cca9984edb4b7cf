// Node has no name for EDQUOT, so the error is injected below it.
import assert from "node:assert/strict";
import { rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { eventually } from "../../support/cluster/eventually.ts";
import { compileLibrary, hasCompiler, noCompiler } from "../../support/preload-library.ts";
import { temporaryDirectory } from "../../support/temporary-directory.ts";
import { MemberProcess } from "./member-process.ts";

const skip = process.env.CI === undefined && !hasCompiler() && noCompiler;

test("a member whose disk quota is exceeded rejects writes, and resumes when it is raised", { skip }, async (t) => {
  const directory = await temporaryDirectory(t);
  const library = compileLibrary(join(import.meta.dirname, "exceeded-quota.c"), directory);
  const flag = join(directory, "exceeded");
  const env = { LD_PRELOAD: library, QUOTA_FLAG: flag, UV_USE_IO_URING: "0" };
  const member = await MemberProcess.spawn(join(directory, "data"), [], env);
  const call = async (method: string, key: string): Promise<string> => {
    const body = JSON.stringify({ key: btoa(key) });
    return (await fetch(`http://${member.endpoint}/v3/kv/${method}`, { method: "POST", body })).text();
  };
  try {
    await member.ready();
    await call("put", "before");
    await writeFile(flag, "");
    const inFlight = call("put", "in flight").catch(() => undefined);
    await eventually("the member reports a full disk", async () => member.log.text.includes("the disk is full"));
    assert.match(await call("put", "rejected"), /space exceeded/);
    await rm(flag);
    await inFlight;
    await eventually("a write succeeds", async () => (await call("put", "after")).includes('"revision"'));
    for (const key of ["before", "after"]) assert.match(await call("range", key), /"count":"1"/);
  } finally {
    await member.kill();
  }
});

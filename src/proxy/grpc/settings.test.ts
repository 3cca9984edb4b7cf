import assert from "node:assert/strict";
import { hostname } from "node:os";
import { test } from "node:test";
import { FlagValues, parseFlags } from "../../platform/cli/index.ts";
import { grpcProxy } from "./command.ts";
import { proxyGroup } from "./settings.ts";

function findAdvertised(...args: string[]): string {
  const values = new FlagValues(grpcProxy.commands![0]!.flags!);
  parseFlags(args, values);
  return proxyGroup(values).advertised;
}

test("the advertised address follows --listen-addr, with the machine's name for all interfaces", () => {
  assert.equal(findAdvertised(), "127.0.0.1:23790");
  for (const address of ["10.0.0.1:1", "[::1]:1", "proxy:1"])
    assert.equal(findAdvertised("--listen-addr", address), address);
  for (const address of ["0.0.0.0:1", "[::]:1", ":1"])
    assert.equal(findAdvertised("--listen-addr", address), `${hostname()}:1`);
});

test("--advertise-client-url wins, even if it is empty or has the default value", () => {
  for (const address of ["other:2", "", "127.0.0.1:23790"])
    assert.equal(findAdvertised("--listen-addr", "10.0.0.1:1", `--advertise-client-url=${address}`), address);
});

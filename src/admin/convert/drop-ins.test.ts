import assert from "node:assert/strict";
import { test } from "node:test";
import { replaceProgram } from "./drop-ins.ts";
import { listServiceLines } from "./trial-unit.ts";

test("only the program changes in the last ExecStart=", () => {
  const replace = (text: string) =>
    replaceProgram(listServiceLines(`[Service]\n${text}`, "etcd"), { from: "/opt/etcd", to: "/usr/bin/etcd" })[1];
  const cases = [
    ["ExecStart=-/opt/etcd --data-dir /opt/etcd\n", "-/usr/bin/etcd --data-dir /opt/etcd"],
    [
      "ExecStart=/opt/etcd --a\nExecStart=\n ExecStart = /opt/etcd --name %H\nExecStartPost=/x\n",
      "/usr/bin/etcd --name %H",
    ],
    ["ExecStart=/opt/etcd \\\r\n  --a 'b c' \\\r\n# --old \\\r\n  --d\r\n", "/usr/bin/etcd --a 'b c' --d"],
    ["ExecStart=/opt/%N --a %%p\n[X-Other]\nExecStart=/x\n", "/usr/bin/etcd --a %%p"],
    ['ExecStart=/bin/sh -c "X=/opt/etcd /opt/etcd"\n', '/bin/sh -c "X=/opt/etcd /usr/bin/etcd"'],
  ];
  for (const [text, command] of cases) assert.equal(replace(text!), `ExecStart=${command}`);
  assert.throws(() => replace("ExecStart=/opt/%j\n"), /cannot find \/opt\/etcd/);
});

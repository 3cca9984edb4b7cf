import assert from "node:assert/strict";
import { test } from "node:test";
import { escapeForTerminal, hasControls } from "./escape-controls.ts";

test("text with tabs, line feeds and any script stays as it is", () => {
  const text = Buffer.from("a\tb\n\\x1b ~ \u00a0é ś 键 \ufffd 🙂 \u{10ffff}");
  assert.equal(hasControls(text), false);
  assert.deepEqual(escapeForTerminal(text), text);
});

test("control characters and invalid UTF-8 become escapes", () => {
  for (const [bytes, shown] of [
    [Buffer.from("\u001b]0;é\u0007"), "\\x1b]0;é\\x07"],
    [Buffer.from("\0\b\r\u007f"), "\\x00\\x08\\x0d\\x7f"],
    [Buffer.from("\u009b2J"), "\\xc2\\x9b2J"],
    [Buffer.of(0x9b, 0xc0, 0x9b, 0xe0, 0x80, 0x9b, 0xe9), "\\x9b\\xc0\\x9b\\xe0\\x80\\x9b\\xe9"],
  ] as const) {
    assert.equal(hasControls(bytes), true);
    assert.equal(escapeForTerminal(bytes).toString(), shown);
  }
});

import assert from "node:assert/strict";
import { test } from "node:test";
import { editConf, parseConf } from "./edit-conf.ts";

const edit = (text: string | Buffer, changes: object) =>
  editConf(Buffer.from(text), new Map(Object.entries(changes))).toString();

test("a variable replaces its assignments, or its commented-out line, or is appended", () => {
  assert.equal(edit("A=1\n# why\n  A = 2\n#B=0\nD=4", { A: "x", B: "y", C: "z" }), "A=x\n# why\nA=x\nB=y\nD=4\nC=z\n");
});

test("an assignment of several lines is replaced or commented out as a whole", () => {
  assert.equal(edit('A=1,\\\n2\nB="3\nA=4"\nC=5\n', { A: "x" }), 'A=x\nB="3\nA=4"\nC=5\n');
  assert.equal(edit('B="3\nA=4"\nC=5\n', { B: "" }), '#B="3\n#A=4"\nC=5\n');
});

test("files from Windows keep their line ends, and become readable for systemd", () => {
  assert.equal(edit("\ufeffA=1\r\nB=2\r\n", { A: "x", C: "z" }), "A=x\r\nB=2\r\nC=z\r\n");
  assert.equal(edit(Buffer.from("\ufeffA=1\nB=ü\n", "utf16le"), { A: "x" }), "A=x\nB=ü\n");
});

test("any value is read back as it was written", () => {
  for (const value of ['{"a": 1}', "$&`\\", "two\nlines", " ü "]) {
    assert.deepEqual(Object.fromEntries(parseConf(Buffer.from(edit("A=1\nB=2\n", { A: value })))), {
      A: value,
      B: "2",
    });
  }
});

test("every line keeps its line end, in any mixture", () => {
  const ends = ["\n", "\r\n", "\r"];
  for (const [a, b] of ends.flatMap((one) => ends.map((other) => [one, other]))) {
    const edited = edit(`A=1${a}B=2${b}#C=3${a}D="4${b}5"${a}E=6${b}${b}`, { B: "x", C: "y", D: "", F: "z" });
    assert.equal(edited, `A=1${a}B=x${b}C=y${a}#D="4${b}#5"${a}E=6${b}${b}F=z${a}`);
  }
});

test("an edit that would end up inside another value is refused", () => {
  for (const text of ['A="open\n', "A=1\\\n", 'A="1\n#B=2\n"\n']) {
    assert.throws(() => edit(text, { B: "x" }), /cannot change B without affecting other settings/);
  }
});

// Preloaded in a test member. It exits the member when the pipe to the test closes, which the kernel guarantees however
// the test process exits. An orderly exit also saves the compiled code for the next member.
import { rmSync } from "node:fs";
import { Socket } from "node:net";
import { guardedDirVariable, guardFd } from "./guarded.ts";

const directory = process.env[guardedDirVariable];
if (directory !== undefined) {
  const leave = () => {
    rmSync(directory, { recursive: true, force: true });
    process.exit();
  };
  new Socket({ fd: guardFd, readable: true }).on("error", leave).on("close", leave).resume().unref();
}

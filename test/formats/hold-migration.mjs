// Loaded into a member with --import. Its migration waits at the check of the free space until a message arrives.
import { once } from "node:events";
import fs from "node:fs";
import { syncBuiltinESMExports } from "node:module";

const released = once(process, "message").then(() => process.send("released"));
const { statfs } = fs.promises;
fs.promises.statfs = (path) => (path.endsWith("/store") ? released.then(() => statfs(path)) : statfs(path));
syncBuiltinESMExports();

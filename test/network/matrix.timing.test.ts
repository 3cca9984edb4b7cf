import { test } from "node:test";
import { runMatrix } from "./matrix.ts";

test("clients of members and of proxies are served through network faults", { concurrency: 2 }, runMatrix);

// Whatever is wrong with a file, the tools either read it or reject it in one line and leave nothing behind, in little
// memory.
//
// DAMAGED_FILES=20000 tries more of them, TEST_SEED repeats a run.

import { testDamagedFiles } from "./damaged-trials.ts";

const files = Number(process.env.DAMAGED_FILES ?? 400);

testDamagedFiles({ files });

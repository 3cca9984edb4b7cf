// No damage makes the tools take long.
import { testDamagedFiles } from "./damaged-trials.ts";

/** Reading a store of some hundred kilobytes takes some milliseconds. */
const secondsMax = 5;

testDamagedFiles({ files: Number(process.env.DAMAGED_FILES ?? 2_000), secondsMax });

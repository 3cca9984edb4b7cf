// The programs' threads, for every kind of build. Each runs `x-work.ts`, which it finds through `x-code.ts` beside it.
export const threadSources = {
  "io-work": "src/platform/io-threads/io-work.ts",
  "limits-work": "src/server/limits-file/limits-work.ts",
};

const stems = Object.values(threadSources).map((path) => path.replace("-work.ts", ""));
export const threadCodeFiles = new RegExp(`/(${stems.join("|")})-code\\.ts$`);

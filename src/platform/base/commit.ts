/**
 * The commit that the program was built from: 12 hexadecimal digits, followed by `-modified` if the tree had changes.
 * Every build replaces this file (scripts/build/commit.ts); the value here is that of a program run from its source.
 */
export const applianceCommit: string = "source";

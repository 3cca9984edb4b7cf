export const threadCodeFiles: RegExp;

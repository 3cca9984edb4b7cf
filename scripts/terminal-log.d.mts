export function isLogConfigured(args: readonly string[], env: NodeJS.ProcessEnv): boolean;
export function createTerminalLog(cwd: string): (line: string) => string[];

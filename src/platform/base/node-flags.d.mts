export const nodeFlags: readonly string[];
export function insertNodeFlags(script: string): string;

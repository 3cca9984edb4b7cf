import type { Metafile } from "esbuild";

export function bundleConsolePage(directory: string): Promise<Metafile>;

import type { Metafile } from "esbuild";

/**
 * The packages that have code in the outputs. Files that were read but dropped as unused do not count.
 * @returns their keys in package-lock.json, such as `node_modules/a/node_modules/@b/c`, sorted
 */
export function findBundledPackages(metafiles: readonly Metafile[]): string[];

/** Writes THIRD-PARTY-LICENSES into `lib`: the licences of bundled code require their text to be included. */
export function writeLicenses(lib: string, paths: readonly string[]): Promise<void>;

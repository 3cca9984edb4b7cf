// All limits of reading and writing bbolt files, in bytes unless the name says otherwise.
import { assert } from "../../../platform/base/index.ts";
import { elementBytes, pageHeaderBytes } from "./format.ts";

/** A page is a power of two between these. bbolt uses the operating system's page size: 4, 16 or 64 KiB. */
export const pageBytesMin = 512;
export const pageBytesMax = 1024 * 1024;
export const pageBytesDefault = 4096;

/** bbolt's MaxKeySize and MaxValueSize. */
export const keyBytesMax = 32_768;
export const valueBytesMax = 2 ** 31 - 2;

/** Written pages are limited to this size, so that a leaf's record count fits in the header's 16-bit field. */
export const writtenPageBytesMax = 65_536;

/** A leaf of large records may grow to this many pages if that wastes less space. */
export const leafPagesMax = 8;

/** A leaf ends once at most this share of its pages would stay empty, or at `leafPagesMax`. */
export const leafWasteShareMax = 1 / 8;

/** Chunk size of a written image. A page is never split from its overflow, so a larger one is a chunk of its own. */
export const chunkBytes = 256 * 1024;

/** Records between two checks of the clock: about 0.1 ms. */
export const recordsPerClockCheck = 1024;

/** How long planning and writing hold the event loop unless the caller says otherwise. */
export const sliceMsDefault = 4;

/** A file is read in blocks of `blockBytes`, of which up to `blocksMax` are cached, and one is read ahead. */
export const blockBytes = 1024 * 1024;
export const blocksMax = 8;

/**
 * The size limit for reading a page with its overflow. It is ample, because bbolt puts at most four large values in a
 * page, and etcd limits a value to 1.5 MiB by default.
 */
export const pageRunBytesMax = 512 * 1024 * 1024;

/** Maximum depth of branch pages. A real file has under ten levels: each branch has at least two children. */
export const treeDepthMax = 64;

/** A file with more buckets than this is rejected; etcd has ten. */
export const bucketsMax = 10_000;

assert(
  (leafPagesMax * writtenPageBytesMax - pageHeaderBytes) / (elementBytes + 1) < 0xffff,
  "a leaf's records can be counted in 16 bits",
);
assert(blockBytes >= pageBytesMax, "a block holds whole pages");

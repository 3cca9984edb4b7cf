/** The build replaces this file: see scripts/build/crc-library.ts. Empty where there is no library. */
export const crcLibraryBase64: string = "";

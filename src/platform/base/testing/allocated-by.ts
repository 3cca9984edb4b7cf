/** The largest buffer that is allocated during the work. */
export async function allocatedBy(work: () => Promise<void> | void): Promise<number> {
  const names = ["alloc", "allocUnsafe", "allocUnsafeSlow"] as const;
  const originals = names.map((name) => [name, Buffer[name]] as const);
  let largest = 0;
  for (const [name, original] of originals) {
    Buffer[name] = (size: number, ...others: never[]) => {
      largest = Math.max(largest, size);
      return original(size, ...others);
    };
  }
  try {
    await work();
  } finally {
    for (const [name, original] of originals) Object.assign(Buffer, { [name]: original });
  }
  return largest;
}

// Formats sizes in powers of 1,024.

const units = ['B', 'KiB', 'MiB', 'GiB', 'TiB', 'PiB'];

/** Converts a size to the largest unit of which it is at least one. */
export const scaleBytes = (bytes: number): { value: number; unit: string } => {
  const power = bytes < 1 ? 0 : Math.min(Math.floor(Math.log2(bytes) / 10), units.length - 1);
  return { value: bytes / 1_024 ** power, unit: `${units[power]}` };
};

/** Returns text such as `1.5 MiB`. */
export const formatBytes = (bytes: number, significantDigits = 4): string => {
  const { value, unit } = scaleBytes(bytes);
  return `${Number(value.toPrecision(significantDigits))} ${unit}`;
};

/** Formats a size in powers of 1,024, such as `1.5 MiB`. */
export const formatBytes = (bytes: number, significantDigits = 4): string => {
  const units = ['B', 'KiB', 'MiB', 'GiB', 'TiB', 'PiB'];
  const power = bytes < 1 ? 0 : Math.min(Math.floor(Math.log2(bytes) / 10), units.length - 1);
  return `${Number((bytes / 1_024 ** power).toPrecision(significantDigits))} ${units[power]}`;
};

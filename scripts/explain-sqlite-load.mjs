// Part of the server's bundle: explains why SQLite's prebuilt binary does not load on an old system.

/**
 * @param {unknown} error
 * @returns an error that says what to do if a system library is too old, otherwise `error` itself
 */
export const explainLoadError = (error) => {
  const message = error instanceof Error ? error.message : '';
  const [, version] = /version [`'"]?((?:GLIBC|GLIBCXX|CXXABI)_[\d.]+)['"]? not found/.exec(message) ?? [];
  if (version === undefined) return error;
  return new Error(
    `this system is too old for the server: SQLite needs ${version}. Use a system with glibc 2.29 or newer, such as Debian 11, Ubuntu 20.04 or RHEL 9, or run the server in a container`,
    { cause: error },
  );
};

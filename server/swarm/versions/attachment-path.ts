// Resolves the path of an attachment in the same way as the paths in a stack file.

export const toAbsolutePath = (path: string, folder: string | null): string =>
  path.startsWith('/') ? path : `${(folder ?? '/').replace(/\/$/, '')}/${path.replace(/^\.\//, '')}`;

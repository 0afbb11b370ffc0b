// Tells the clients which fields a repository's URL needs. The server validates the URL.

/** Returns the host and port of `ssh://…` or `git@example.org:team/infra.git`, and null for any other URL. */
export const getSshHost = (url: string): string | null => {
  const text = url.trim().toLowerCase();
  const match =
    /^ssh:\/\/(?:[^@/]*@)?([^/]+)/.exec(text) ?? /^(?:[^@/:]*@)?(\[.*\]|[^/:]+):(?!\/\/)/.exec(text);
  return match?.[1]?.replace(/:22$/, '') ?? null;
};

/** Whether the URL needs other host keys than those that are pinned for `previousUrl`. */
export const needsHostKeys = (url: string, previousUrl = ''): boolean =>
  getSshHost(url) !== null && getSshHost(url) !== getSshHost(previousUrl);

// Formats a server message, which begins in lower case, as a sentence.

/**
 * Many messages begin with a name or a command, such as `db` or `systemctl`, which must keep its case. So only
 * these words are capitalized.
 */
const openingWords = new Set(
  `a add after agents all an another any apply ask attach autolock both bring cannot change check choose
  compare complete connect correct create delete demote deploy download encrypted end enrol every export
  exporting failed find first fix for give host hosts if in include it its keep leave line lines look make
  manager managers more move network no node nodes none not nothing on once one only open operation packets
  print promote put raise read remove repair restart restore revoke roll run save see send set sign signing
  some someone split stacks start stop synchronise task tasks that the there these they this to too try turn
  two update use values version wait when while with without write you your`.split(/\s+/),
);

/** A hyphen, dot or digit makes the first word a name, as in `node-1`. */
const firstWord = /^[a-z]+(?=[,:]? )/;

export const toSentenceCase = (message: string): string =>
  message.replace(firstWord, (word) =>
    openingWords.has(word) ? word.charAt(0).toUpperCase() + word.slice(1) : word,
  );

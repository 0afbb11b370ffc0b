// Lets a server message, which begins in lower case, open a paragraph.

export type MessageLabel = 'Error' | 'Warning' | 'Hint' | 'Cause' | 'Note';

/** The message is never capitalized, because any first word can be a name or a command, such as `manager`. */
export const labelMessage = (label: MessageLabel, message: string): string =>
  /^(\p{Lu}|$)/u.test(message) ? message : `${label}: ${message}`;

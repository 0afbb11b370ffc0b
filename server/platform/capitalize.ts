// Turns a message, which starts in lower case, into a sentence.

export const capitalize = (text: string): string => `${text.charAt(0).toUpperCase()}${text.slice(1)}`;

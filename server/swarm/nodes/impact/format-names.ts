// Formats a list of names for a message.
export { formatNames } from '../../../platform/format-names.ts';

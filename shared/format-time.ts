// Formats a time for a message. The console recognizes this form and shows it as local time.

export const formatTime = (time: Date | number | string): string =>
  `${new Date(time).toISOString().slice(0, 16).replace('T', ' ')} UTC`;

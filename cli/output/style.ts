// Colours output. Text and style stay apart until they are written, so that text can be escaped first.
import { styleText } from 'node:util';

export type Style = 'green' | 'yellow' | 'red' | 'dim' | 'bold';
export type Span = string | { text: string; style: Style | undefined };
export type StyledText = string | readonly Span[];

/** @param escapeText removes the control characters of a span, which may contain what a user or host has sent */
export const renderText = (
  text: StyledText,
  escapeText: (text: string) => string,
  hasColors: boolean,
): string =>
  (typeof text === 'string' ? [text] : text)
    .map((span) => {
      if (typeof span === 'string') return escapeText(span);
      const escaped = escapeText(span.text);
      return hasColors && span.style && escaped !== ''
        ? styleText(span.style, escaped, { validateStream: false })
        : escaped;
    })
    .join('');

export const joinLines = (lines: readonly StyledText[]): Span[] =>
  lines.flatMap((line, index) => [index === 0 ? [] : '\n', line].flat());

/** Colours `Error:` or `Warning:` at the start of a message. */
export const styleLabel = (message: string): StyledText => {
  const label = /^(?:Error|Warning):(?= )/.exec(message)?.[0];
  if (label === undefined) return message;
  return [{ text: label, style: label === 'Error:' ? 'red' : 'yellow' }, message.slice(label.length)];
};

/** Node also knows terminals without colours, but lets FORCE_COLOR override NO_COLOR. */
export const supportsColors = (stream: NodeJS.WriteStream): boolean =>
  stream.isTTY === true && !process.env.NO_COLOR && stream.hasColors();

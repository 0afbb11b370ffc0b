// Makes pasting into a shell safe: control characters are removed, and lines that would run immediately
// require confirmation.
import { Button } from '../ui/button.tsx';
import { Dialog } from '../ui/dialog.tsx';
import { plural } from '../ui/format.ts';

/** The limit is in characters. */
export const maxPasteLength = 1_000_000;

// biome-ignore lint/suspicious/noControlCharactersInRegex: the pattern exists to remove them
const controlCharacters = /[\u0000-\u0008\u000b\u000c\u000e-\u001f\u007f-\u009f]/g;

/**
 * Removes characters that could end the paste early or act as key presses, and trailing line breaks, which
 * would run the command.
 */
export const sanitizePaste = (text: string): string =>
  text.replace(/\r\n?/g, '\n').replace(controlCharacters, '').replace(/\n+$/, '');

export const PasteDialog = ({
  text,
  onPaste,
  onClose,
}: {
  text: string;
  onPaste: () => void;
  onClose: () => void;
}) => (
  <Dialog
    title={`Paste ${plural(text.split('\n').length, 'line')}?`}
    text="The shell runs each line as soon as it arrives, except the last one."
    onSubmit={() => {
      onClose();
      onPaste();
    }}
    onClose={onClose}
    footer={
      <>
        <Button onClick={onClose}>Cancel</Button>
        <Button type="submit" variant="main" data-focus>
          Paste
        </Button>
      </>
    }
  >
    <pre className="pasted">{text}</pre>
  </Dialog>
);

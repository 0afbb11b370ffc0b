// What is pasted into a shell: never control characters, and lines that would run at once only after a question.
import { Button } from '../ui/button.tsx';
import { Dialog } from '../ui/dialog.tsx';
import { plural } from '../ui/words.ts';

/** Characters. */
export const maxPasted = 1_000_000;

// biome-ignore lint/suspicious/noControlCharactersInRegex: these are what it removes
const controls = /[\u0000-\u0008\u000b\u000c\u000e-\u001f\u007f-\u009f]/g;

/** Without what could end the paste early or press keys, and without a last line break that would run it. */
export const cleanPaste = (text: string): string =>
  text.replace(/\r\n?/g, '\n').replace(controls, '').replace(/\n+$/, '');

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
    foot={
      <>
        <Button onClick={onClose}>Cancel</Button>
        <Button type="submit" look="main" data-focus>
          Paste
        </Button>
      </>
    }
  >
    <pre className="pasted">{text}</pre>
  </Dialog>
);

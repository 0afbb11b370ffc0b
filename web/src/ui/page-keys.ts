// Decides whether a key press is a page shortcut: no input has focus, no dialog is open, and letter shortcuts
// are not disabled.
const storageKey = 'skep-letters';

export const areLetterShortcutsEnabled = (): boolean => localStorage.getItem(storageKey) !== 'off';

export const setLetterShortcutsEnabled = (isOn: boolean): void =>
  localStorage.setItem(storageKey, isOn ? 'on' : 'off');

export const isPageShortcut = ({
  ctrlKey,
  metaKey,
  altKey,
  target,
  key,
  defaultPrevented,
}: KeyboardEvent): boolean =>
  !defaultPrevented &&
  !ctrlKey &&
  !metaKey &&
  !altKey &&
  (key.length > 1 || areLetterShortcutsEnabled()) &&
  !(
    target instanceof Element &&
    // In Chromium, GraphiQL's editor receives its keys in a `div` with the role of a text box.
    target.matches('input:not([type=checkbox]), textarea, select, [contenteditable], [role=textbox]')
  ) &&
  document.querySelector('dialog[open], [role=dialog]') === null;

// Modal dialogs. Any page can open one, and it outlives the menu that opened it.
import {
  createContext,
  type FormEvent,
  type ReactNode,
  Suspense,
  useContext,
  useEffect,
  useId,
  useLayoutEffect,
  useRef,
  useState,
} from 'react';
import { useLocation } from 'wouter';
import { Button } from './button.tsx';

/** Opens a dialog. The render function receives a callback that closes it. */
export type OpenDialog = (dialog: (close: () => void) => ReactNode) => void;

const DialogContext = createContext<OpenDialog | null>(null);

/** The reason in the open dialog. A dialog that opens from it starts with this reason. */
const ReasonContext = createContext<{ current: string }>({ current: '' });

type ActiveDialog = { path: string; dialog: ReactNode };

export const DialogProvider = ({ children }: { children: ReactNode }) => {
  const [path] = useLocation();
  const [active, setActive] = useState<ActiveDialog | null>(null);
  const latestPath = useRef(path);
  latestPath.current = path;
  const reason = useRef('');
  // Navigating away, such as with the browser’s back button, closes the dialog.
  const isOnCurrentPage = active?.path === path;
  useEffect(() => {
    if (isOnCurrentPage) return;
    setActive(null);
    reason.current = '';
  }, [isOnCurrentPage]);
  const open: OpenDialog = (render) => {
    const entry: ActiveDialog = { path: latestPath.current, dialog: null };
    // A late `close` call from an earlier dialog must not close the current one.
    entry.dialog = render(() => setActive((current) => (current === entry ? null : current)));
    setActive(entry);
  };
  return (
    <DialogContext.Provider value={open}>
      {children}
      <ReasonContext.Provider value={reason}>
        <Suspense>{isOnCurrentPage && active.dialog}</Suspense>
      </ReasonContext.Provider>
    </DialogContext.Provider>
  );
};

export const useDialog = (): OpenDialog => {
  const open = useContext(DialogContext);
  if (!open) throw new Error('useDialog outside of a DialogProvider');
  return open;
};

/** The state of a dialog's reason, which is carried over when the user switches to another action. */
export const useReasonDraft = (): [string, (reason: string) => void] => {
  const shared = useContext(ReasonContext);
  const [reason, setReason] = useState(shared.current);
  // This runs after every render, so that a dialog restores its reason when it returns from a remedy.
  useEffect(() => {
    shared.current = reason;
  });
  return [reason, setReason];
};

/** In order of preference. `data-focus` marks an exception, such as the empty row below filled ones. */
const firstFieldSelectors = [
  '[data-focus]',
  'input:not([type=checkbox], [type=radio]), select, textarea',
  '[type=radio]:checked, [type=checkbox], [aria-pressed=true]',
];
const skippedFieldSelector = '[data-skip-focus], [readonly], :disabled, details:not([open]) *';

const findFirstField = (dialog: HTMLElement): HTMLElement | undefined =>
  firstFieldSelectors
    .flatMap((selector) => [...dialog.querySelectorAll<HTMLElement>(selector)])
    .find((field) => !field.matches(skippedFieldSelector));

/**
 * A dialog closes through its buttons or Esc, but not by a click outside it, so that input is not lost.
 * @param footer the buttons, with the primary one last. The default is a Close button.
 * @param aside a side panel for long forms.
 * @param onSubmit called on Enter and by a submit button.
 */
export const Dialog = ({
  title,
  text,
  children,
  aside,
  footer,
  onSubmit,
  onClose,
}: {
  title: string;
  text?: ReactNode;
  children?: ReactNode;
  aside?: ReactNode;
  footer?: ReactNode;
  onSubmit?: () => void;
  onClose: () => void;
}) => {
  const dialogRef = useRef<HTMLDialogElement>(null);
  const id = useId();
  useLayoutEffect(() => {
    const dialog = dialogRef.current;
    dialog?.showModal();
    if (dialog) (findFirstField(dialog) ?? dialog).focus();
    return () => dialog?.close();
  }, []);
  const submit = (event: FormEvent): void => {
    event.preventDefault();
    onSubmit?.();
  };
  return (
    <dialog
      ref={dialogRef}
      aria-labelledby={id}
      className={aside ? 'wide' : undefined}
      // Without a field, the dialog has the focus. On the submit button, a typed space would start the action.
      tabIndex={-1}
      onKeyDown={({ key, repeat, target, currentTarget }) => {
        if (key === 'Enter' && !repeat && target === currentTarget)
          currentTarget.querySelector('form')?.requestSubmit();
      }}
      onCancel={(event) => {
        event.preventDefault();
        onClose();
      }}
    >
      <form
        onSubmit={submit}
        // The browser cannot point at an invalid field while it is folded.
        onInvalid={({ target }) => (target as HTMLElement).closest('details')?.setAttribute('open', '')}
      >
        <div>
          <h2 id={id}>{title}</h2>
          {text && <p>{text}</p>}
        </div>
        {aside ? (
          <>
            <div className="fields">{children}</div>
            <aside>{aside}</aside>
          </>
        ) : (
          children
        )}
        <div className="foot">{footer ?? <Button onClick={onClose}>Close</Button>}</div>
      </form>
    </dialog>
  );
};

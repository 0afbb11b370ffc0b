// An editor for a stack file, with line numbers and inline errors and warnings.
import { yaml } from '@codemirror/lang-yaml';
import { syntaxHighlighting } from '@codemirror/language';
import { lintGutter, setDiagnostics } from '@codemirror/lint';
import { Compartment, EditorState, type Extension } from '@codemirror/state';
import { Decoration, EditorView } from '@codemirror/view';
import { classHighlighter } from '@lezer/highlight';
import { basicSetup } from 'codemirror';
import { useEffect, useRef } from 'react';
import { diffLines } from '../../../shared/line-diff.ts';
import '../style/codemirror.css';

export type LineDiagnostic = { line: number; message: string; isError: boolean };

const changedLine = Decoration.line({ class: 'changed' });
const changeMarks = new Compartment();

const markChangedLines = (originalText: string): Extension =>
  EditorView.decorations.compute(['doc'], ({ doc }) =>
    Decoration.set(
      diffLines(originalText.replace(/\r\n?/g, '\n'), doc.toString())
        .filter(({ kind }) => kind !== 'REMOVED')
        .flatMap(({ kind }, index) =>
          kind === 'ADDED' ? [changedLine.range(doc.line(index + 1).from)] : [],
        ),
    ),
  );

export default ({
  text,
  originalText,
  diagnostics,
  onChange,
}: {
  text: string;
  /** Lines that differ from it are marked. Null for a new file. */
  originalText: string | null;
  diagnostics: readonly LineDiagnostic[];
  onChange: (text: string) => void;
}) => {
  const containerRef = useRef<HTMLDivElement>(null);
  const editorRef = useRef<EditorView | null>(null);
  const latest = useRef({ text, onChange });
  latest.current = { text, onChange };
  useEffect(() => {
    if (!containerRef.current) return;
    const view = new EditorView({
      parent: containerRef.current,
      state: EditorState.create({
        doc: latest.current.text,
        extensions: [
          basicSetup,
          syntaxHighlighting(classHighlighter),
          yaml(),
          lintGutter(),
          changeMarks.of([]),
          // Without `tabindex`, accessibility checkers take the scrolling text for unreachable by keyboard.
          EditorView.contentAttributes.of({ 'aria-label': 'Stack file', tabindex: '0' }),
          EditorView.updateListener.of(({ docChanged, state }) => {
            if (docChanged) latest.current.onChange(state.doc.toString());
          }),
        ],
      }),
    });
    editorRef.current = view;
    return () => view.destroy();
  }, []);
  // Replaces the document when `text` changes externally, such as when another file is opened.
  useEffect(() => {
    const view = editorRef.current;
    if (view && view.state.doc.toString() !== text)
      view.dispatch({ changes: { from: 0, to: view.state.doc.length, insert: text } });
  }, [text]);
  useEffect(() => {
    editorRef.current?.dispatch({
      effects: changeMarks.reconfigure(originalText === null ? [] : markChangedLines(originalText)),
    });
  }, [originalText]);
  useEffect(() => {
    const view = editorRef.current;
    if (!view) return;
    const { doc } = view.state;
    const marks = diagnostics
      .filter(({ line }) => line >= 1 && line <= doc.lines)
      .map(({ line, message, isError }) => {
        const { from, to } = doc.line(line);
        return { from, to, message, severity: isError ? ('error' as const) : ('warning' as const) };
      });
    view.dispatch(setDiagnostics(view.state, marks));
  }, [diagnostics]);
  return <div ref={containerRef} className="compose" />;
};

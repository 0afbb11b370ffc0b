// A read-only field with a copy button, for commands and keys.
import '../style/guide.css';
import { useRef, useState } from 'react';
import { Button } from './button.tsx';

export const CopyField = ({ text, label }: { text: string; label: string }) => {
  const [isCopied, setCopied] = useState(false);
  const inputRef = useRef<HTMLInputElement>(null);
  const copy = async (): Promise<void> => {
    inputRef.current?.select();
    // The Clipboard API is unavailable over plain HTTP, but browsers can still copy the selection.
    if (navigator.clipboard) await navigator.clipboard.writeText(text);
    else if (!document.execCommand('copy')) return;
    setCopied(true);
  };
  return (
    <div className="paste">
      <input
        ref={inputRef}
        readOnly
        value={text}
        aria-label={label}
        onFocus={({ currentTarget }) => currentTarget.select()}
      />
      <Button icon={isCopied ? 'check' : 'copy'} onClick={() => void copy()}>
        {isCopied ? 'Copied' : 'Copy'}
      </Button>
    </div>
  );
};

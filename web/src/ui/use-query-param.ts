// Stores state, such as a filter's text, in a URL query parameter, so that it can be shared and survives back
// navigation.
import { useEffect, useRef, useState } from 'react';
import { useSearchParams } from 'wouter';

/** The value is an empty string if the parameter is absent. */
export const useQueryParam = (name: string): [string, (value: string | null) => void] => {
  const [search, setSearch] = useSearchParams();
  return [
    search.get(name) ?? '',
    (value) =>
      setSearch(
        (previous) => {
          const next = new URLSearchParams(previous);
          if (value) next.set(name, value);
          else next.delete(name);
          return next;
        },
        { replace: true },
      ),
  ];
};

/** The delay between the last keystroke and the URL update. */
const debounceMs = 250;

/**
 * A variant for typed text: a keystroke re-renders only the calling component, not every component that reads
 * the URL.
 */
export const useDebouncedQueryParam = (name: string): [string, (value: string) => void] => {
  const [param, setParam] = useQueryParam(name);
  const [text, setText] = useState(param);
  const latest = useRef({ param, setParam });
  latest.current = { param, setParam };
  const lastWritten = useRef(param);
  useEffect(() => {
    // The parameter was changed externally, by a link or the back button.
    if (param !== lastWritten.current) setText(param);
    lastWritten.current = param;
  }, [param]);
  useEffect(() => {
    if (text === latest.current.param) return;
    const timer = setTimeout(() => {
      lastWritten.current = text;
      latest.current.setParam(text);
    }, debounceMs);
    return () => clearTimeout(timer);
  }, [text]);
  return [text, setText];
};

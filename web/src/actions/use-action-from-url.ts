// Starts the action named in the URL, such as the one that a search for `drain w-12` links to. It starts
// once, after its target has loaded.
import { useEffect } from 'react';
import { useQueryParam } from '../ui/use-query-param.ts';

const paramName = 'do';

export const useActionFromUrl = <Name extends string>(
  actions: Readonly<Record<Name, unknown>>,
  { isTargetLoaded, start }: { isTargetLoaded: boolean; start: (name: Name) => void },
): void => {
  const [requested, setRequested] = useQueryParam(paramName);
  // biome-ignore lint/correctness/useExhaustiveDependencies: this must run once, when the target and the action name are both available
  useEffect(() => {
    if (!isTargetLoaded || !Object.hasOwn(actions, requested)) return;
    setRequested(null);
    start(requested as Name);
  }, [isTargetLoaded, requested]);
};

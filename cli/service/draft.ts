// A specification that is being changed: values at paths such as `TaskTemplate.Resources.Limits`.
import { getAtPath, isObject } from '../../shared/json.ts';

export type Draft = { [key: string]: unknown };

/** Makes the objects on the way. Undefined removes what is there. */
export const put = (draft: Draft, path: string, value: unknown): void => {
  const keys = path.split('.');
  const last = keys.pop() ?? '';
  let place = draft;
  for (const key of keys) {
    if (!isObject(place[key])) place[key] = {};
    place = place[key] as Draft;
  }
  if (value === undefined) delete place[last];
  else place[last] = value;
};

export const listAt = <Entry>(draft: Draft, path: string): Entry[] => {
  const found = getAtPath(draft, path);
  return Array.isArray(found) ? found : [];
};

export const mapAt = (draft: Draft, path: string): Record<string, string> => {
  const found = getAtPath(draft, path);
  return isObject(found) ? (found as Record<string, string>) : {};
};

export const container = 'TaskTemplate.ContainerSpec';

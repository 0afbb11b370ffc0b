// Reads and writes the values of a service spec by path, such as `TaskTemplate.Resources.Limits`.
import { getAtPath, isObject } from '../../shared/json.ts';

export type SpecDraft = { [key: string]: unknown };

/** Creates missing parent objects. Setting undefined deletes the value. */
export const setAtPath = (draft: SpecDraft, path: string, value: unknown): void => {
  const keys = path.split('.');
  const last = keys.pop() ?? '';
  let parent = draft;
  for (const key of keys) {
    if (!isObject(parent[key])) parent[key] = {};
    parent = parent[key] as SpecDraft;
  }
  if (value === undefined) delete parent[last];
  else parent[last] = value;
};

export const getListAtPath = <Entry>(draft: SpecDraft, path: string): Entry[] => {
  const value = getAtPath(draft, path);
  return Array.isArray(value) ? value : [];
};

export const getMapAtPath = (draft: SpecDraft, path: string): Record<string, string> => {
  const value = getAtPath(draft, path);
  return isObject(value) ? (value as Record<string, string>) : {};
};

export const containerSpecPath = 'TaskTemplate.ContainerSpec';

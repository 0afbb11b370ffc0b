// The wording of actions, which the console shares with `skep`.
export { describeAction, isRotation, type VerbTense } from '../../../shared/activity/verbs.ts';

export const capitalize = (text: string): string => text.charAt(0).toUpperCase() + text.slice(1);

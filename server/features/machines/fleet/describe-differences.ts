// Describes the differences from a fleet document for a message.

import { abbreviateList } from '../../../../shared/format-names.ts';
import type { Difference } from './fleet-plan.ts';

const formatValue = (value: unknown): string => (value === null ? 'nothing' : JSON.stringify(value));
const describeDifference = ({ kind, name, path, declared, actual }: Difference): string =>
  `${[kind, name, path].filter((part) => part !== '').join(' ')} is ${formatValue(actual)}, but should be ${formatValue(declared)}`;

const maxDescribed = 10;
/** Describes the first ten differences and counts the rest. */
export const describeDifferences = (differences: readonly Difference[]): string =>
  abbreviateList(differences.map(describeDifference), maxDescribed).join('; ');

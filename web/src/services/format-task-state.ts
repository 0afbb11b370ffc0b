// Words the state of a task.
import { formatEnum } from '../ui/format.ts';
import { formatTimeOrDate } from '../ui/time.tsx';

/** Returns text such as `running` or `not known since 01:57`. */
export const formatTaskState = ({
  state,
  unknownSince,
}: {
  state: string;
  unknownSince: string | null;
}): string =>
  unknownSince === null ? formatEnum(state) : `not known since ${formatTimeOrDate(unknownSince)}`;

// In a working folder behind a symbolic link, Docker resolves relative bind mounts against $PWD, whereas Node.js and
// Skep up to 0.2.0 use the target of the link.
import { realpathSync } from 'node:fs';
import { isAbsolute } from 'node:path';
import { StackMountsDocument } from './generated/documents.ts';
import type { Session } from './session.ts';

export type ServiceBind = { service: string; source: string };

export const isSameFile = (left: string, right: string): boolean => {
  try {
    return left === right || realpathSync(left) === realpathSync(right);
  } catch {
    return false;
  }
};

/** Like Go's os.Getwd, this ignores a $PWD that names another folder. */
export const getWorkingFolder = (): string => {
  const { PWD } = process.env;
  return PWD && isAbsolute(PWD) && isSameFile(PWD, process.cwd()) ? PWD : process.cwd();
};

/** Whether a service of the cluster has one of these mounts now. */
export const isAnyMounted = async (
  session: Session,
  cluster: string,
  binds: readonly ServiceBind[],
): Promise<boolean> => {
  const { stacks } = await session.request(StackMountsDocument, { cluster });
  const mounts = new Map(
    stacks?.flatMap(({ services }) => services).map(({ name, mounts }) => [name, mounts]),
  );
  return binds.some((bind) => mounts.get(bind.service)?.some(({ source }) => source === bind.source));
};

// The fixed list of bind mounts that are plainly not data: the log folders of applications, and files that every host
// has. A mount that might be anything else is not on the list. All functions are pure.

import { namesDatabase } from '../../../../shared/database-names.ts';
import type { Mount } from '../../../../shared/service-spec.ts';
import { canonicalizePath, findPathRemedy, isWithin } from '../../../../shared/spec-policy/host-paths.ts';

const hostFiles = ['/etc/group', '/etc/passwd', '/etc/ssl/certs', '/usr/bin/docker'];

/** Whole words of a path that name a database, its log, or records that people keep. */
const dataWords =
  /(?<![a-z])(?:data|data(?:base|dir)s?|db|pg|pgdata|zk|wal|xlog|aof|raft|redo|undo|journal|relay|(?:bin|commit|op|redo|relay|trans|txn?|data)logs?|commit|transactions?|txn?|audit|archives?|backups?|dumps?)(?![a-z])/;

const namesData = (path: string): boolean => namesDatabase(path) || dataWords.test(path);

/** A program expects state in /var/lib, even in a folder named `log`. */
const isLogTarget = (path: string): boolean =>
  /(?:\/logs?(?:\/|$)|\.log$)/.test(path) && !isWithin(path, '/var/lib') && !namesData(path);

/** @param image of the service. Without it, Skep cannot rule out a database, so the list does not apply. */
export const isIncidentalBind = ({ Source, Target }: Mount, image: string | null | undefined): boolean => {
  // A template, a relative path or `..` can lead anywhere.
  if (!image || !Source || !Target || findPathRemedy(Source, '') || findPathRemedy(Target, '')) return false;
  const [source, target] = [canonicalizePath(Source), canonicalizePath(Target)];
  if (hostFiles.includes(source)) return target === source;
  if (isWithin(source, '/usr/share/zoneinfo')) return target === source || target === '/etc/localtime';
  if (namesDatabase(image)) return false;
  return (
    isWithin(source, '/var/log') && !namesData(source.toLowerCase()) && isLogTarget(target.toLowerCase())
  );
};

// The fixed list of bind mounts that are plainly not data: the log folders of applications, and files that every host
// has. A mount that might be anything else is not on the list. All functions are pure.

import type { Mount } from '../../../../shared/service-spec.ts';
import { canonicalizePath, findPathRemedy, isWithin } from '../../../../shared/spec-policy/host-paths.ts';

const hostFiles = ['/etc/group', '/etc/passwd', '/etc/ssl/certs', '/usr/bin/docker'];

/** These programs cannot recover without their log, or exist to store logs. Some images have the name inside a word. */
const logStores =
  /mysql|maria|percona|galera|postgre|postgis|pgsql|patroni|timescale|cockroach|mssql|oracle|mongo|redis|valkey|keydb|couch|cassandra|scylla|clickhouse|influx|neo4j|elasticsearch|opensearch|kafka|redpanda|pulsar|bookkeeper|zookeeper|rabbitmq|activemq|etcd|consul|loki|syslog/;

/** Whole words of a path that name a database, its log, or records that people keep. */
const dataWords =
  /(?<![a-z])(?:data|data(?:base|dir)s?|db|pg|pgdata|zk|wal|xlog|aof|raft|redo|undo|journal|relay|(?:bin|commit|op|redo|relay|trans|txn?|data)logs?|commit|transactions?|txn?|audit|archives?|backups?|dumps?)(?![a-z])/;

const namesData = (path: string): boolean => logStores.test(path) || dataWords.test(path);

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
  if (logStores.test(image.toLowerCase())) return false;
  return (
    isWithin(source, '/var/log') && !namesData(source.toLowerCase()) && isLogTarget(target.toLowerCase())
  );
};

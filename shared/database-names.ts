// Recognizes a database by the name of its image or of a path.

/** These programs store data, or cannot recover without their log. Some images have the name inside a word. */
const databaseNames =
  /mysql|maria|percona|galera|postgre|postgis|pgsql|patroni|timescale|cockroach|mssql|oracle|mongo|redis|valkey|keydb|couch|cassandra|scylla|clickhouse|influx|neo4j|elasticsearch|opensearch|kafka|redpanda|pulsar|bookkeeper|zookeeper|rabbitmq|activemq|etcd|consul|loki|syslog/i;

/** Whether one of the texts names a database, a queue or a store of logs. False proves nothing. */
export const namesDatabase = (...texts: readonly (string | null | undefined)[]): boolean =>
  texts.some((text) => databaseNames.test(text ?? ''));

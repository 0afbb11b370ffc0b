// The fixed list of bind mounts that are plainly not data.
import { describe, expect, it } from 'vitest';
import { classifyMounts, hasLocalData } from '../../../../server/swarm/nodes/impact/local-data.ts';

const toMounts = (text: string, Type = 'bind') => {
  const [Source = '', Target = ''] = text.split(':');
  return [{ Type, Source, Target }];
};

describe('a bind mount', () => {
  it.each([
    '/etc/timezone:/etc/timezone',
    '/etc/localtime:/etc/localtime',
    '/usr/share/zoneinfo/Europe/Berlin:/etc/localtime',
    '/usr/share/zoneinfo/:/usr/share/zoneinfo',
    '/etc/passwd:/etc/passwd',
    '/etc/ssl/certs/:/etc/ssl/certs',
    '/usr/bin/docker:/usr/bin/docker',
    '/var/log:/host/var/log',
    '/var/log/nginx:/var/log/nginx',
    '/var/log/nginx/:/var/log/nginx/',
    '//var/log/./api:/app/logs',
    '/var/log/shop/web:/rails/log',
    '/var/log/wallabag:/logs',
    '/var/log/traefik/access.log:/access.log',
  ])('holds no data: %s', (text) => {
    expect(classifyMounts(toMounts(text), {}, 'app:1')).toMatchObject([
      { holdsData: false, isExclusive: false },
    ]);
  });

  it.each([
    ['the log of a database', '/var/log/mysql:/var/log/mysql'],
    ['the log of a database', '/var/log/MySQL/:/logs'],
    ['the log of a database', '/var/log/app:/var/log/postgresql'],
    ['the log of a database', '/var/log/pg_wal:/logs'],
    ['the log of a database', '/var/log/shop/binlog:/logs'],
    ['the log of a database', '/var/log/shop-db1:/logs'],
    ['the log of a database', '/var/log/shop:/logs/wal'],
    ['the log of a database', '/var/log/kafka-logs:/logs'],
    ['the log of a database', '/var/log/zk1:/datalog'],
    ['records that people keep', '/var/log/audit:/logs'],
    ['a data folder as its target', '/var/log/app:/data'],
    ['a data folder as its target', '/var/log/app:/data/logs'],
    ['a data folder as its target', '/var/log/app:/var/lib/app/log'],
    ['a data folder as its target', '/var/log/app:/srv/uploads'],
    ['a data folder as its target', '/var/log/app:/logs/../srv'],
    ['a data folder as its target', '/etc/ssl/certs:/letsencrypt'],
    ['a path that leaves /var/log', '/var/log/../lib/app:/logs'],
    ['a path that may follow a link', '/var/log/link/../app:/logs'],
    ['a template', '/var/log/{{.Service.Name}}:/logs'],
    ['a similar name', '/var/logs/app:/logs'],
    ['a similar name', '/var/log-archive:/logs'],
    ['a similar name', '/etc/ssl/certs/shop:/etc/ssl/certs/shop'],
    ['another folder of the host', '/srv/logs:/var/log/nginx'],
  ])('holds data with %s: %s', (_, text) => {
    expect(classifyMounts(toMounts(text), {}, 'app:1')).toMatchObject([
      { holdsData: true, isExclusive: true, isIncidental: false },
    ]);
  });

  it.each(['mysql:8', 'confluentinc/cp-kafka:7', 'registry.test/bitnami/PostgreSQL', 'grafana/loki', null])(
    'in /var/log holds data with the image %s',
    (image) => {
      expect(classifyMounts(toMounts('/var/log/app:/logs'), {}, image)).toMatchObject([{ holdsData: true }]);
    },
  );

  it.each([
    [{}, true],
    [{ 'skep.disposable-volumes': '/logs' }, false],
    [{ 'skep.shared-volumes': 'true' }, false],
  ])('on the list keeps a pin unless a user has labelled it: %o', (labels, expected) => {
    const mounts = classifyMounts(toMounts('/var/log/app:/logs'), labels, 'app:1');
    expect(hasLocalData({ mounts })).toBe(expected);
  });
});

it.each(['logs:/var/log/nginx', '/var/log/nginx:/var/log/nginx', 'timezone:/etc/timezone'])(
  'a named volume always holds data: %s',
  (text) => {
    expect(classifyMounts(toMounts(text, 'volume'), {}, 'app:1')).toMatchObject([{ holdsData: true }]);
  },
);

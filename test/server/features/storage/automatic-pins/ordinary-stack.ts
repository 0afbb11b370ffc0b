// A stack with the mounts that people write without thinking of them as data, beside some that are data.
import type { SurveyedStack } from '../../../../support/stack-survey.ts';

const app = (volumes: string[], replicas = 1) => ({ image: 'app:1', volumes, deploy: { replicas } });

const services = {
  web: app(['/var/log/nginx:/var/log/nginx', '/etc/timezone:/etc/timezone'], 2),
  api: app(['/var/log/api/:/app/logs', '/etc/ssl/certs:/etc/ssl/certs'], 2),
  worker: app(['/var/log/worker:/logs', '/etc/localtime:/etc/localtime']),
  proxy: app(['/srv/proxy/nginx.conf:/etc/nginx/nginx.conf'], 2),
  edge: app(['/srv/edge/acme.json:/acme.json', '/var/run/docker.sock:/var/run/docker.sock'], 2),
  galera: app(['galera:/var/lib/mysql'], 2),
  db: app(['db:/var/lib/mysql', '/var/log/mysql:/var/log/mysql']),
  cache: app(['cache:/data']),
};

export const ordinaryStack: SurveyedStack = {
  name: 'ordinary',
  folder: '/srv/ordinary',
  text: JSON.stringify({ services, volumes: { galera: {}, db: {}, cache: {} } }),
  variables: {},
  needs: {},
};

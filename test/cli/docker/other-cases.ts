// Test cases for each command and flag of `docker network`, `secret`, `config`, `node`, `swarm`, `stack` and
// the rest of `service`.

export type CommandCase = {
  line: string;
  /** If set, this list in the engine's state is compared instead of the output. */
  compare?: 'networks' | 'secrets' | 'configs' | 'nodes' | 'swarm' | 'services';
  /** Setup commands that the same program runs first. */
  before?: string | readonly string[];
};

const createOutputCases = (
  command: string,
  flags: Readonly<Record<string, string>>,
): Record<string, CommandCase> =>
  Object.fromEntries(
    Object.entries({ '': command, ...flags }).map(([flag, line]) => [
      flag === ''
        ? command.split(' ').slice(0, 2).join(' ')
        : `${command.split(' ').slice(0, 2).join(' ')} --${flag}`,
      { line },
    ]),
  );

const createTaskFlags = (command: string, target: string): Record<string, string> => ({
  filter: `${command} --filter desired-state=running --format '{{.Name}}' ${target}`,
  format: `${command} --format '{{.Name}} {{.DesiredState}} {{.Node}}' ${target}`,
  'no-resolve': `${command} --no-resolve --format '{{.Name}} {{.Node}}' ${target}`,
  'no-trunc': `${command} --no-trunc --format '{{.ID}} {{.Image}}' ${target}`,
  quiet: `${command} -q ${target}`,
});

const createStateCases = (
  compare: CommandCase['compare'],
  command: string,
  flags: Readonly<Record<string, string>>,
  rest = '',
): Record<string, CommandCase> =>
  Object.fromEntries(
    Object.entries({ '': '', ...flags }).map(([flag, text]) => [
      flag === '' ? command : `${command} --${flag}`,
      { line: `${command} ${text} NAME${rest}`, compare },
    ]),
  );

const withOverlayDriver = (line: string): string => `-d overlay ${line}`;

const plainService = 'service create --detach --name NAME --replicas 0 busybox:1.36';
const changedService = [plainService, 'service update --detach --hostname other NAME'];

export const otherCases: Readonly<Record<string, CommandCase>> = {
  ...createOutputCases('service ls', {
    filter: 'service ls --filter label=tier=web --filter mode=replicated',
    format: `service ls --format 'table {{.Name}}\\t{{.Replicas}}\\t{{.Ports}}'`,
    quiet: 'service ls -q',
  }),
  ...createOutputCases('service ps web', createTaskFlags('service ps', 'web')),
  ...createOutputCases(`service inspect --format '{{json .Spec}}' web`, {
    format: `service inspect -f '{{range .Spec.TaskTemplate.ContainerSpec.Env}}{{println .}}{{end}}' web`,
    pretty: 'service inspect --pretty web',
  }),
  'service rm': {
    before: 'service create --detach --name NAME busybox:1.36',
    line: 'service rm NAME',
    compare: 'services',
  },
  'service scale': { before: plainService, line: 'service scale --detach NAME=0', compare: 'services' },
  'service scale --detach': { before: plainService, line: 'service scale -d NAME=3', compare: 'services' },
  'service rollback': { before: changedService, line: 'service rollback --detach NAME', compare: 'services' },
  'service rollback --detach': {
    before: changedService,
    line: 'service rollback -d NAME',
    compare: 'services',
  },
  'service rollback --quiet': {
    before: changedService,
    line: 'service rollback -q -d NAME',
    compare: 'services',
  },
  ...createOutputCases('network ls', {
    filter: 'network ls --filter driver=overlay --filter name=fro',
    format: `network ls --filter driver=overlay --format '{{.Name}}: {{.Driver}} {{.Internal}}'`,
    'no-trunc': 'network ls --filter name=front --no-trunc',
    quiet: 'network ls --filter name=front -q',
  }),
  ...createStateCases('networks', 'network create', {
    attachable: withOverlayDriver('--attachable'),
    'aux-address': withOverlayDriver('--subnet 10.71.0.0/24 --aux-address router=10.71.0.5'),
    driver: '--driver overlay',
    gateway: withOverlayDriver('--subnet 10.72.0.0/24 --gateway 10.72.0.9'),
    ingress: withOverlayDriver('--internal'),
    internal: withOverlayDriver('--internal'),
    'ip-range': withOverlayDriver('--subnet 10.73.0.0/24 --ip-range 10.73.0.128/25'),
    'ipam-driver': withOverlayDriver('--ipam-driver default --subnet 10.74.0.0/24'),
    'ipam-opt': withOverlayDriver('--subnet 10.75.0.0/24 --ipam-opt a=b'),
    ipv4: withOverlayDriver('--ipv4'),
    ipv6: withOverlayDriver('--ipv6 --subnet 2001:db8:1::/64'),
    label: withOverlayDriver('--label owner=shop --label tier'),
    opt: withOverlayDriver('-o com.docker.network.driver.mtu=1400'),
    scope: withOverlayDriver('--scope swarm'),
    subnet: withOverlayDriver('--subnet 10.76.0.0/24'),
  }),
  ...createOutputCases(`network inspect --format '{{.Name}} {{.Driver}}' front`, {
    format: `network inspect -f '{{.Scope}} {{.Attachable}}' front`,
    verbose: `network inspect -v -f '{{.Name}}' front`,
  }),
  'network rm': { before: 'network create -d overlay NAME', line: 'network rm NAME', compare: 'networks' },
  'network rm --force': { line: 'network rm -f nothing', compare: 'networks' },
  'secret ls --filter': { line: 'secret ls --filter name=pass -q' },
  'secret ls --format': { line: `secret ls --format '{{.ID}} {{.Name}} {{.Labels}}'` },
  'secret ls --quiet': { line: 'secret ls -q' },
  'secret inspect': { line: `secret inspect password` },
  'secret inspect --format': { line: `secret inspect -f '{{.Spec.Name}} {{.ID}}' password` },
  'secret inspect --pretty': { line: 'secret inspect --pretty password' },
  ...createStateCases(
    'secrets',
    'secret create',
    { label: '-l a=b --label c', 'template-driver': '--template-driver golang' },
    ' FILE',
  ),
  'secret create --driver': { line: 'secret create --driver vault NAME', compare: 'secrets' },
  'secret rm': { before: 'secret create NAME FILE', line: 'secret rm NAME', compare: 'secrets' },
  'config ls --filter': { line: 'config ls --filter name=si -q' },
  'config ls --format': { line: `config ls --format '{{json .Name}}'` },
  'config ls --quiet': { line: 'config ls -q' },
  'config inspect --format': { line: `config inspect -f '{{.Spec.Name}} {{.ID}}' site` },
  ...createStateCases(
    'configs',
    'config create',
    { label: '-l a=b --label c', 'template-driver': '--template-driver golang' },
    ' FILE',
  ),
  'config rm': { before: 'config create NAME FILE', line: 'config rm NAME', compare: 'configs' },
  ...createOutputCases('node ls', {
    filter: 'node ls --filter role=worker',
    format: `node ls --format '{{.Hostname}} {{.Self}} {{.Status}} {{.ManagerStatus}}'`,
    quiet: 'node ls -q',
  }),
  ...createOutputCases(`node inspect --format '{{json .Spec}}' self`, {
    format: `node inspect -f '{{.Status.State}} {{.Description.Hostname}}' self`,
    pretty: 'node inspect --pretty self',
  }),
  ...createOutputCases('node ps self', createTaskFlags('node ps', 'self')),
  'node promote': { line: 'node promote WORKER', compare: 'nodes' },
  'node demote': { before: 'node promote WORKER', line: 'node demote WORKER', compare: 'nodes' },
  'node update --availability': { line: 'node update --availability pause WORKER', compare: 'nodes' },
  'node update --label-add': { line: 'node update --label-add a=b --label-add c WORKER', compare: 'nodes' },
  'node update --label-rm': {
    before: 'node update --label-add a=b WORKER',
    line: 'node update --label-rm a WORKER',
    compare: 'nodes',
  },
  'node update --role': { line: 'node update --role manager WORKER', compare: 'nodes' },
  'swarm update --autolock': { line: 'swarm update --autolock', compare: 'swarm' },
  'swarm update --cert-expiry': { line: 'swarm update --cert-expiry 720h', compare: 'swarm' },
  'swarm update --dispatcher-heartbeat': { line: 'swarm update --dispatcher-heartbeat 7s', compare: 'swarm' },
  'swarm update --external-ca': {
    line: 'swarm update --external-ca protocol=cfssl,url=https://ca.example.com',
    compare: 'swarm',
  },
  'swarm update --max-snapshots': { line: 'swarm update --max-snapshots 3', compare: 'swarm' },
  'swarm update --snapshot-interval': { line: 'swarm update --snapshot-interval 5000', compare: 'swarm' },
  'swarm update --task-history-limit': { line: 'swarm update --task-history-limit 2', compare: 'swarm' },
  ...createOutputCases('stack ls', { format: `stack ls --format '{{.Name}} {{.Services}}'` }),
  ...createOutputCases('stack ps shop', createTaskFlags('stack ps', 'shop')),
  ...createOutputCases('stack services shop', {
    filter: `stack services --filter name=web --format '{{.Name}}' shop`,
    format: `stack services --format '{{.Name}} {{.Replicas}}' shop`,
    quiet: 'stack services -q shop',
  }),
  'swarm ca': { line: 'swarm ca' },
  // Docker requires --ca-cert with this flag.
  'swarm ca --external-ca': {
    line: 'swarm ca --rotate --external-ca protocol=cfssl,url=https://ca.example.com',
  },
  'secret ls': { line: `secret ls --format '{{.ID}} {{.Name}}'` },
  'config ls': { line: `config ls --format '{{.ID}} {{.Name}}'` },
  'node rm': { line: 'node rm nothing' },
  'node rm --force': { line: 'node rm --force nothing' },
  'swarm join-token --quiet': { line: 'swarm join-token -q manager' },
  'swarm join-token --rotate': { line: 'swarm join-token --rotate -q worker' },
  'swarm unlock-key --quiet': { before: 'swarm update --autolock', line: 'swarm unlock-key -q' },
  'swarm unlock-key --rotate': { line: 'swarm unlock-key --rotate -q' },
  'network prune --filter': {
    before: 'network create -d overlay NAME',
    line: 'network prune --force --filter label=nothing',
    compare: 'networks',
  },
  'network prune --force': {
    before: 'network create -d overlay NAME',
    line: 'network prune -f',
    compare: 'networks',
  },
  'swarm join-token': { line: 'swarm join-token -q worker' },
  // This case is last, because it changes the join tokens and certificates.
  'swarm ca --rotate|--detach|--quiet|--cert-expiry': {
    line: 'swarm ca --rotate -d -q --cert-expiry 720h',
    compare: 'swarm',
  },
};

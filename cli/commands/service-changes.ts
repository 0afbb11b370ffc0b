// `skep service create` and `skep service update`, with docker's flags.
import { randomBytes } from 'node:crypto';
import type { Command } from 'commander';
import { getAtPath, isObject, type Json } from '../../shared/json.ts';
import { runAction } from '../act.ts';
import { addSubcommand, type CliRuntime, parsedOption } from '../command.ts';
import { notFoundError, usageError } from '../complaint.ts';
import { resolveCluster } from '../find.ts';
import {
  CreateServiceDocument,
  RollbackServiceDocument,
  ServiceInDockerDocument,
  UpdateServiceDocument,
} from '../generated/documents.ts';
import { readRegistryCredentials } from '../registry-auth.ts';
import { container } from '../service/draft.ts';
import { environmentOf } from '../service/environment.ts';
import { withNetworkIds } from '../service/network-ids.ts';
import { addServiceFlags, givenOf } from '../service/options.ts';
import { changeOf, removedNothing, replacedLists, specificationOf } from '../service/specification.ts';
import type { Session } from '../session.ts';
import { parseDuration } from '../values.ts';

type Options = {
  deadline?: number;
  detach?: boolean;
  withRegistryAuth?: boolean;
  resolveImage?: boolean;
  [flag: string]: unknown;
};

export const addWaitingFlags = (command: Command): Command =>
  command
    .addOption(parsedOption('--deadline <duration>', 'time limit; default 10m', parseDuration))
    .option('-d, --detach', 'end when Docker has taken the change; do not wait for the tasks');

const addImageFlags = (command: Command): Command =>
  command
    .option('--with-registry-auth', 'send your login for the registry of the image, as docker login saved it')
    .option('--no-resolve-image', 'do not ask the registry for the digest of the image');

/** What the server needs beside the name of the image. */
const ofImage = (setting: CliRuntime, session: Session, image: string, options: Options) => ({
  resolveImage: options.resolveImage === false ? false : undefined,
  credentials: options.withRegistryAuth
    ? readRegistryCredentials([image], setting.env, session.err)
    : undefined,
});

const warnTo =
  (session: Session) =>
  (text: string): void =>
    session.err(`Warning: ${text}`);

/** `nginx-3f9a`: docker makes up a name, too. */
const nameFor = (image: string): string => {
  const base = image.replace(/[@:][^/]*$/, '').replace(/^.*\//, '');
  return `${base.replace(/[^a-zA-Z0-9]+/g, '-').slice(0, 50)}-${randomBytes(2).toString('hex')}`;
};

const addCreate = (setting: CliRuntime, service: Command): void => {
  addSubcommand<Options & { name?: string }>(
    setting,
    service,
    'create <image> [command...]',
    {
      summary: 'Create a service and wait until its tasks run',
      isAction: true,
      examples: [
        'service create --name web --replicas 3 -p 8080:80 nginx:1.27',
        'service create --name job --env-file secrets.env --constraint node.labels.zone==b busybox sleep 1d',
      ],
    },
    (command) => {
      command.passThroughOptions().option('--name <name>', 'service name; default: made from the image');
      addServiceFlags(addImageFlags(addWaitingFlags(command)), 'create');
    },
    async (session, [image = '', ...args], { name = nameFor(image), deadline, detach, ...options }) => {
      const typed = givenOf('create', options);
      const { env } = environmentOf(typed, warnTo(session));
      // What is wrong is said before the server is asked.
      specificationOf(typed);
      const { id: cluster } = await resolveCluster(session);
      const words = args.filter((word) => word !== undefined);
      const input = {
        cluster,
        name,
        image,
        env,
        spec: specificationOf(await withNetworkIds(session, cluster, typed), words),
        deadlineSeconds: deadline,
        detach,
        ...ofImage(setting, session, image, options),
      };
      return runAction(session, CreateServiceDocument, input, options, (operation) => [
        operation.targets[0]?.id ?? name,
      ]);
    },
  );
};

/** As docker has it now. @throws Complaint when there is none */
const readSpecification = async (session: Session, cluster: string, name: string): Promise<Json> => {
  const { service } = await session.request(ServiceInDockerDocument, { cluster, id: name });
  const found = getAtPath(service?.docker, 'Spec');
  if (!isObject(found)) throw notFoundError(`There is no service ${name}.`, 'List services: skep service ls');
  return found;
};

const addUpdate = (setting: CliRuntime, service: Command): void => {
  addSubcommand<Options & { image?: string; force?: boolean; rollback?: boolean }>(
    setting,
    service,
    'update <service>',
    {
      summary: 'Update a service and wait until its tasks run',
      isAction: true,
      examples: [
        'service update --image nginx:1.28 web',
        'service update --env-add LEVEL=debug --publish-add 8443:443 web',
        'service update --force --update-parallelism 1 web',
      ],
    },
    (command) => {
      command
        .option('--image <image>', 'image')
        .option('--force', 'restart all tasks even if nothing else changes')
        .option('--rollback', 'same as skep service rollback');
      addServiceFlags(addImageFlags(addWaitingFlags(command)), 'update');
    },
    async (
      session,
      [name = ''],
      { deadline: deadlineSeconds, detach, image, force, rollback, ...options },
    ) => {
      const typed = givenOf('update', options);
      if (rollback && (typed.size > 0 || force || image !== undefined))
        throw usageError(
          '--rollback does not go together with other changes.',
          `Run: skep service rollback ${name}`,
        );
      const environment = environmentOf(typed, warnTo(session));
      const { id: cluster } = await resolveCluster(session);
      const common = { cluster, service: name, deadlineSeconds, detach };
      if (rollback) return runAction(session, RollbackServiceDocument, common, options, () => [name]);
      const isRead = typed.size > 0 || options.withRegistryAuth;
      const before = isRead ? await readSpecification(session, cluster, name) : {};
      const given = await withNetworkIds(session, cluster, typed);
      // What is wrong is refused here, before anything else is said of it.
      const change = typed.size > 0 ? changeOf(before, given) : {};
      const slips = [...replacedLists(before, given), ...removedNothing(before, given)];
      for (const text of slips) warnTo(session)(text);
      const pulled = image ?? String(getAtPath(before, `${container}.Image`) ?? '');
      const input = {
        ...common,
        ...change,
        ...environment,
        ...ofImage(setting, session, pulled, options),
        image,
        forceUpdate: force,
      };
      return runAction(session, UpdateServiceDocument, input, options, () => [name]);
    },
  );
};

export const addServiceChanges = (setting: CliRuntime, service: Command): void => {
  addCreate(setting, service);
  addUpdate(setting, service);
};

// The next steps of warnings and guards about data and drains. All functions are pure.

import { formatNames } from '../../../../shared/format-names.ts';
import type { ServiceImpact } from '../../../operations/service-impact.ts';
import { mutationStep, type NextStep, nextStep, repeatStep } from '../../../platform/next-step.ts';
import { skep } from '../../../platform/steps/skep.ts';
import { concurrentWritersLabel, disposableLabel } from './local-data.ts';

type NamedService = Pick<ServiceImpact, 'name'>;
/** `reference` names the node in a command. */
export type NamedNode = { id: string; reference: string };

/** Each warning repeats the command, so a larger selection gets a placeholder. */
const maxNamedNodes = 20;

const suggestLabel = (text: string, { name }: NamedService, label: string, value: string): NextStep =>
  mutationStep(text, skep.labelService(name, label, value));

/** @param value of the label: `true`, or the mounts that it applies to. */
export const suggestDisposable = (service: NamedService, value = 'true'): NextStep =>
  suggestLabel(
    `If ${service.name} needs no old data, mark it as disposable`,
    service,
    disposableLabel,
    value,
  );

/** The mount stays a placeholder, so that a pasted command cannot give up the data of a whole stack. */
export const suggestMarking = (stack: string): NextStep =>
  nextStep('Or mark mounts as disposable or shared, without a change of the file', skep.markMounts(stack));

export const suggestConcurrentWriters = (service: NamedService): NextStep =>
  suggestLabel(
    `If tasks of ${service.name} can share the data safely, allow it`,
    service,
    concurrentWritersLabel,
    'true',
  );

/** For a change that brings its own labels, such as a deployment or a new service. */
export const suggestLabelInSpec = (label: string, value = 'true'): NextStep =>
  nextStep(
    `If ${label === disposableLabel ? 'the data is disposable' : 'that is safe'}, add the service label ${label}=${value}`,
  );

export const suggestStartFirst = (name: string): NextStep =>
  nextStep(
    `Start the new task of ${name} first`,
    skep.updateService(name, { 'update-order': 'start-first' }),
  );

export const suggestStopFirst = (name: string): NextStep =>
  mutationStep(`Use the order stop-first for ${name}, also in its stack file`, skep.useStopFirst(name));

export const stopFirstInFile = nextStep(
  'Set deploy.update_config.order: stop-first, and deploy only that change first',
);

export const moveDataStep = repeatStep('Move the volumes to other nodes first', '--move-data');

/** @param hosts needed if the change moves the service, because Skep then no longer chooses them by itself. */
export const suggestKeepingWithData = (name: string, hosts: readonly string[] = []): NextStep =>
  mutationStep(`Keep ${name} with its data`, skep.pinService(name, hosts));

/** Pins each service to the hosts that Skep chooses. */
export const suggestPinning = (names: readonly string[]): NextStep =>
  nextStep('To keep the data, pin the running services to it', skep.pinServices(names));

/**
 * Returns no step unless all tasks of the service have their data in named volumes on one node.
 * @param isRemoval whether the request is a decommission, which can take the data along itself.
 */
export const suggestMovingVolumes = (service: ServiceImpact, isRemoval = false): NextStep[] => {
  const { name, mode, localData, droppedData = [], tasksStopping, runningBefore } = service;
  const seemsMovable =
    mode === 'REPLICATED' &&
    tasksStopping >= runningBefore &&
    droppedData.length === 0 &&
    new Set(localData.map(({ nodeId }) => nodeId)).size === 1 &&
    localData.every(({ kind }) => kind === 'VOLUME');
  if (!seemsMovable) return [];
  if (isRemoval) return [moveDataStep];
  return [nextStep(`Move ${name} with its volumes to another node first`, skep.moveService(name))];
};

export const copyDataStep = nextStep('Copy the data to the other nodes or to shared storage first');

const listNames = (services: readonly NamedService[]): string =>
  formatNames(services.map(({ name }) => name).sort(), 3);

export const suggestCopyingData = (services: readonly NamedService[]): NextStep =>
  nextStep(`Copy the data of ${listNames(services)} to the other nodes or to shared storage first`);

export const suggestMaintenance = (
  nodes: readonly NamedNode[],
  text = 'Use a maintenance, which keeps services with their data',
): NextStep => {
  if (nodes.length > maxNamedNodes) return nextStep(text, skep.rollGracefully(['NODES']));
  const references = nodes.map(({ reference }) => reference);
  return mutationStep(
    text,
    skep.rollGracefully(
      references,
      nodes.map(({ id }) => id),
    ),
  );
};

export const gracefulMaintenanceStep = repeatStep(
  'Make the maintenance graceful, which keeps services with their data',
  '--graceful',
);

// Decides from the engines and the clients whether a swarm has recovered from a fault.
import assert from 'node:assert/strict';
import { isPinHeld } from '../../../shared/service-pins.ts';
import { callDocker, listNodes } from '../../support/docker.ts';
import { until } from '../../support/until.ts';
import { type DatabaseLab, pollIntervalMs, waitTimeoutMs } from './lab.ts';

type Task = {
  ID: string;
  ServiceID: string;
  DesiredState: string;
  CreatedAt: string;
  Status: { State: string; Timestamp: string; Err?: string };
};

/** An only manager marks itself Down just after a stall, and Swarm reacts to an update a moment after it. */
const stableChecks = 4;

export const listTasks = ({ manager }: DatabaseLab): Promise<Task[]> => callDocker(manager, 'GET', '/tasks');

const assertSwarmIsSettled = async (lab: DatabaseLab): Promise<void> => {
  for (const { Description, Spec, Status, ManagerStatus } of await listNodes(lab.manager)) {
    assert.equal(Status.State, 'ready', `${Description.Hostname} is ${Status.State}`);
    assert.notEqual(ManagerStatus?.Reachability, 'unreachable', `${Description.Hostname} is unreachable`);
    for (const name of lab.serviceNames) assert(!isPinHeld(Spec.Labels ?? {}, name), `${name} is held`);
  }
  const desired = (await listTasks(lab)).filter(({ DesiredState }) => /^(ready|running)$/.test(DesiredState));
  assert.deepEqual(
    desired.map(({ Status }) => Status.Err ?? Status.State),
    lab.serviceNames.map(() => 'running'),
  );
  const containers = await callDocker<any[]>(lab.home.host, 'GET', '/containers/json');
  assert.deepEqual(
    containers.map(({ Labels }) => Labels['com.docker.swarm.task.id']).sort(),
    desired.map(({ ID }) => ID).sort(),
  );
};

/** Waits until each service has one container, on its home, no pin is held, and each database accepts rows. */
export const waitForRecovery = async (lab: DatabaseLab): Promise<void> => {
  let passedChecks = 0;
  await until(
    async () => {
      const previous = passedChecks;
      passedChecks = 0;
      await assertSwarmIsSettled(lab);
      passedChecks = previous + 1;
      return passedChecks === stableChecks;
    },
    'every service runs again',
    waitTimeoutMs,
    pollIntervalMs,
  );
  for (const [name, writer] of lab.writers) {
    const before = writer.countAcknowledged();
    await until(() => writer.countAcknowledged() > before, `${name} accepts rows again`, 60_000);
  }
};

/** Returns the tasks of each service, oldest first, for the message of a failure. */
export const describeTasks = async (lab: DatabaseLab): Promise<string> => {
  const services = await callDocker<any[]>(lab.manager, 'GET', '/services');
  const getName = (id: string): string => services.find(({ ID }) => ID === id)?.Spec.Name;
  return (await listTasks(lab))
    .map(
      ({ ID, ServiceID, CreatedAt, DesiredState, Status }) =>
        `${getName(ServiceID)} ${CreatedAt} ${ID}: desired ${DesiredState}, ${Status.State} since ${Status.Timestamp} ${Status.Err ?? ''}`,
    )
    .sort()
    .join('\n');
};

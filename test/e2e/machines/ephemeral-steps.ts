// The steps of ephemeral hosts: they vanish, are cut off, leave and return, unless Skep must keep them.
import { runLeave } from '../../support/ephemeral-fixture.ts';
import { waitUntilIdle } from '../../support/operations.ts';
import type { Random } from '../../support/random.ts';
import { until } from '../../support/until.ts';
import { waitForExit } from './agents.ts';
import { isHostListed, recordRemoval, waitForRemoval } from './await-install-commands.ts';
import { recordChanges } from './changes.ts';
import { listAlarms } from './check-problems.ts';
import { pollPauseMs } from './engine-state.ts';
import { canPredictJoin, requireAutoJoin, waitForRevocationRefusal } from './install-command-join.ts';
import { isEphemeral, isRemovable, toInstallCommandAuthor } from './install-command-rules.ts';
import type { MachineLab } from './lab.ts';
import { findMachine, type InstallCommand, listMembers, type Machine, type Model } from './model.ts';
import { pick, pickPreferring } from './pick.ts';
import { canFail, canStopNode, cutOff, destroyMember, powerOff, powerOn } from './power.ts';
import { requireEffect } from './send-request.ts';
import { formatProblem, readSkepState } from './skep-state.ts';
import type { Step, StepKind } from './step.ts';
import { requireNone } from './violation.ts';

/** It is well beyond the minute of the install commands. */
const keepMs = 80_000;
const failpoints = ['audit.afterIntent', 'command.beforeSend', 'command.beforeResult', 'audit.beforeOutcome'];

const listAutoJoinedMembers = (model: Model) =>
  listMembers(model).flatMap(({ machine, node }) =>
    machine.installCommand
      ? {
          machine,
          node,
          installCommand: machine.installCommand,
          isKept: !isRemovable(model, model.state, machine),
        }
      : [],
  );

const runKillingServer = (lab: MachineLab, failpoint: string, action: () => Promise<unknown>) =>
  lab.killServerAt(failpoint, () =>
    action().then(() => waitForExit(lab.system.server, `the server dies at ${failpoint}`)),
  );

/** An alarm would end with the removal, so this looks for one until then. */
const requireQuietRemoval = async (lab: MachineLab, machine: Machine, lose: () => Promise<void>) => {
  const readAlarms = async () =>
    listAlarms(await readSkepState(lab.system.graphql)).filter(({ subject }) =>
      [machine.hostId, machine.autoJoinedNodeId].includes(subject.subjectId ?? ''),
    );
  const earlierIds = (await readAlarms()).map(({ id }) => id);
  await lose();
  const { alarms } = await until(
    async () => {
      const found = (await readAlarms()).filter(({ id }) => !earlierIds.includes(id));
      return found.length > 0 || !(await isHostListed(lab, machine)) ? { alarms: found } : null;
    },
    `the install command removes ${machine.name}`,
    180_000,
    5 * pollPauseMs,
  );
  requireNone(alarms.map((problem) => `a false alarm: ${formatProblem(problem)}`));
};

const chooseLoss = (
  lab: MachineLab,
  random: Random,
  lose: (machine: Machine) => Promise<void>,
): Step | undefined => {
  const { model } = lab;
  const candidates = listAutoJoinedMembers(model).filter(
    ({ machine, isKept }) => !isKept && canFail(model, machine),
  );
  const machine = pick(random, candidates)?.machine;
  if (!machine) return undefined;
  const failpoint = random.pick(failpoints);
  return {
    description: machine.name,
    script: async (killsServer) => {
      const action = (): Promise<void> => lose(machine);
      await (killsServer
        ? runKillingServer(lab, failpoint, action)
        : requireQuietRemoval(lab, machine, action));
      return killsServer ? `done, after a kill at ${failpoint}` : 'done';
    },
  };
};

/** @param failpoint the server dies there. The command may then fail, but the leave must go on. */
const leave = async (
  lab: MachineLab,
  machine: Machine,
  installCommand: InstallCommand,
  failpoint?: string,
): Promise<string> => {
  const { model } = lab;
  if (failpoint) {
    await runKillingServer(lab, failpoint, () => runLeave(machine.agent));
    await waitForRemoval(lab, machine);
  } else {
    const { code, output } = await runLeave(machine.agent);
    if (code !== 0) throw new Error(`a needless refusal: ${output}`);
    if (await isHostListed(lab, machine)) throw new Error(`host ${machine.name} is still listed: ${output}`);
  }
  await waitUntilIdle(lab.system);
  const state = await requireEffect(lab, {
    leaves: [machine],
    nodes: { [machine.autoJoinedNodeId ?? '']: null },
  });
  recordChanges(model, state, toInstallCommandAuthor(installCommand, 'leave'));
  await lab.settle();
  recordRemoval(model, machine);
  await powerOff(machine);
  return failpoint ? `done, after a kill at ${failpoint}` : 'done';
};

const readmit = async (
  lab: MachineLab,
  machine: Machine,
  installCommand: InstallCommand,
): Promise<string> => {
  const isNameTaken = findMachine(lab.model, machine.name) !== undefined;
  await powerOn(machine);
  if (installCommand.isRevoked) return waitForRevocationRefusal(machine.agent).then(() => 'REFUSED REVOKED');
  const query = 'query($id: ID!) { host(id: $id) { name } }';
  const readHost = async () => (await lab.system.graphql(query, { id: machine.hostId })).host;
  const { name } = await until(readHost, 'the host is listed again', 120_000, pollPauseMs);
  if (isNameTaken) machine.name = name;
  machine.isForgotten = false;
  machine.isRetired = machine.removal?.isTakenOut === true;
  machine.hasReturnedDrained = machine.removal?.isDrained === true;
  machine.removal = undefined;
  return machine.isRetired ? 'STAYS_OUT' : requireAutoJoin(lab, machine, installCommand);
};

/** The engine of a former manager leaves only by force, which an install command does not use. */
const canReturn = ({ power, removal, wasManagerWhenOff }: Machine): boolean =>
  (power === 'OFF' || power === 'CUT') && removal !== undefined && (removal.isTakenOut || !wasManagerWhenOff);

export const ephemeralStepKinds: Readonly<Record<string, StepKind>> = {
  vanish: {
    weight: 1,
    isForLongRuns: true,
    choose: (lab, random) => chooseLoss(lab, random, (machine) => destroyMember(lab.model, machine)),
  },

  cut: { weight: 1, choose: (lab, random) => chooseLoss(lab, random, cutOff) },

  // The machine runs `skep-agent leave`, and is then switched off.
  depart: {
    weight: 2,
    choose: (lab, random) => {
      const { model } = lab;
      const member = pick(
        random,
        listAutoJoinedMembers(model).filter(({ machine, isKept }) => !isKept && canStopNode(model, machine)),
      );
      if (!member) return undefined;
      const failpoint = random.pick(failpoints);
      return {
        description: member.machine.name,
        script: (killsServer) =>
          leave(lab, member.machine, member.installCommand, killsServer ? failpoint : undefined),
      };
    },
  },

  // A host that its install command has removed boots again, or its network is repaired.
  readmit: {
    weight: 10,
    choose: (lab, random) => {
      const machine = pick(random, lab.model.machines.filter(canReturn));
      const installCommand = machine?.installCommand;
      if (!machine || !installCommand || !canPredictJoin(lab.model)) return undefined;
      return {
        description: `${machine.name} ${JSON.stringify(machine.removal)}`,
        script: async (killsServer) => {
          if (killsServer) await lab.withoutServer();
          return readmit(lab, machine, installCommand);
        },
      };
    },
  },

  // A host that is a manager, has data, was joined with docker or is not ephemeral runs `skep-agent leave`.
  stay: {
    weight: 2,
    isForLongRuns: true,
    choose: (lab, random) => {
      const kept = listAutoJoinedMembers(lab.model).filter(({ isKept }) => isKept);
      const member = pickPreferring(random, kept, ({ installCommand }) => installCommand.isEphemeral);
      return (
        member && {
          description: `${member.machine.name} (${member.node.role})`,
          script: async (killsServer) => {
            if (killsServer) await lab.withoutServer();
            await lab.waitForAgents();
            const { code, output } = await runLeave(member.machine.agent);
            if (code !== 1 || !/Skep keeps|is not ephemeral/.test(output))
              throw new Error(`the leave must be refused, but exits with ${code}: ${output}`);
            await requireEffect(lab, {});
            return output.trim();
          },
        }
      );
    },
  },

  // Such a host is ephemeral, and stays off for longer than its install command's time.
  keep: {
    weight: 3,
    isForLongRuns: true,
    isOptional: true,
    choose: ({ model, system }, random) => {
      const kept = listAutoJoinedMembers(model).filter(
        ({ machine, isKept }) => isKept && isEphemeral(machine) && canFail(model, machine),
      );
      const member = pickPreferring(random, kept, ({ node }) => node.role === 'MANAGER');
      return (
        member && {
          description: `${member.machine.name} (${member.node.role})`,
          withoutSkep: () => destroyMember(model, member.machine),
          withServer: async () => {
            const endMs = system.now().getTime() + keepMs;
            await until(
              () => system.now().getTime() > endMs,
              "the install command's time has passed",
              2 * keepMs,
            );
          },
        }
      );
    },
  },
};

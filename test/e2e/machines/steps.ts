// The kinds of steps in the life of machines. Each chooses a step that fits the state of the engines.
import type { Random } from '../../support/random.ts';
import {
  findEngine,
  listCopiedNodes,
  listManagers,
  type SwarmNode,
  waitForCertificate,
} from './engine-state.ts';
import { ephemeralStepKinds } from './ephemeral-steps.ts';
import { findHeldForData } from './install-command-rules.ts';
import { installCommandStepKinds } from './install-command-steps.ts';
import type { MachineLab } from './lab.ts';
import { maintenanceStepKinds } from './maintenance-steps.ts';
import {
  findNodeMachine,
  findRunningNode,
  isOrphan,
  listCopies,
  listKnownMachines,
  listMembers,
  listNodes,
  listRunning,
  type Machine,
  type Model,
  mayMissRaftGroupUnnoticed,
} from './model.ts';
import { parentStepKinds } from './parent-steps.ts';
import { pick, pickLabels, pickPreferring } from './pick.ts';
import { canFail, canStopNode, destroyMember, erase, isErasable, powerOn } from './power.ts';
import {
  type JoinOptions,
  toActivationRequest,
  toDecommissionRequest,
  toDrainRequest,
  toJoinRequest,
  toLabelRequest,
  toLeaveRequest,
  toRepeatedJoinRequest,
  toReplaceRequest,
  toRoleRequest,
} from './requests.ts';
import type { Step, StepKind } from './step.ts';
import { joinWithDocker, leaveWithDocker, removeWithDocker, updateWithDocker } from './with-docker.ts';

const maxManagers = 3;

const pickRole = ({ state }: Model, random: Random): string =>
  listManagers(state).length < maxManagers && random.next() < 0.4 ? 'MANAGER' : 'WORKER';

const pickJoinOptions = (model: Model, random: Random, restore: boolean): JoinOptions => ({
  role: pickRole(model, random),
  labels: random.next() < 0.5 ? pickLabels(random) : {},
  restore,
});

const listFree = (model: Model): Machine[] =>
  listRunning(model).filter(({ host }) => !findEngine(model.state, host)?.isInSwarm);

const listOrphans = (model: Model): Machine[] =>
  listRunning(model).filter((machine) => isOrphan(model, machine));

const chooseJoin = ({ model }: MachineLab, random: Random, isRejoin: boolean): Step | undefined => {
  const candidates = [...listFree(model), ...listOrphans(model)];
  const machine = pick(
    random,
    candidates.filter(({ nodes }) => nodes.length > 0 === isRejoin),
  );
  if (!machine) return undefined;
  const options = pickJoinOptions(model, random, random.next() < (isRejoin ? 0.5 : 0.2));
  return {
    description: `${machine.name} ${JSON.stringify(options)}`,
    request: toJoinRequest(model, machine, options),
    withoutSkep: listFree(model).includes(machine)
      ? async () => {
          await joinWithDocker(model.state, machine.host, options.role);
          machine.hasJoinedWithDocker = true;
        }
      : undefined,
  };
};

const chooseRoleChange = (
  { model }: MachineLab,
  node: SwarmNode | undefined,
  role: string,
): Step | undefined => {
  if (!node || mayMissRaftGroupUnnoticed(model, node)) return undefined;
  const request = toRoleRequest(model, node, role);
  return {
    description: `${node.hostname} ${node.id}`,
    machine: findNodeMachine(model, node.id),
    request,
    withoutSkep:
      request.refusals.length === 0 && !request.possibleGuard
        ? () => updateWithDocker(model.state, node.id, { role })
        : undefined,
  };
};

export const stepKinds: Readonly<Record<string, StepKind>> = {
  join: { weight: 4, choose: (lab, random) => chooseJoin(lab, random, false) },

  rejoin: { weight: 8, choose: (lab, random) => chooseJoin(lab, random, true) },

  repeat: {
    weight: 4,
    choose: ({ model }, random) => {
      const member = pick(random, listMembers(model));
      if (!member) return undefined;
      const { machine, node } = member;
      const options =
        random.next() < 0.3 ? { ...node, restore: false } : pickJoinOptions(model, random, false);
      if (options.role === 'MANAGER' && mayMissRaftGroupUnnoticed(model, node)) return undefined;
      return {
        description: `${machine.name} ${JSON.stringify({ role: options.role, labels: options.labels })}`,
        request: toRepeatedJoinRequest(model, machine, node, options),
      };
    },
  },

  leave: {
    weight: 3,
    enables: ['rejoin', 'clone'],
    choose: ({ model }, random) => {
      const strays = [...listOrphans(model), ...listCopies(model)];
      const machine = pick(
        random,
        strays.length > 0 ? strays : listMembers(model).map((member) => member.machine),
      );
      if (!machine) return undefined;
      const node = findRunningNode(model.state, machine);
      return {
        description: machine.name,
        machine,
        request: toLeaveRequest(model, machine),
        withoutSkep:
          strays.includes(machine) || canStopNode(model, machine)
            ? () => leaveWithDocker(machine.host, node?.role !== 'WORKER')
            : undefined,
      };
    },
  },

  decommission: {
    weight: 3,
    choose: ({ model }, random) => {
      const [copied] = listCopiedNodes(model.state);
      const node = copied ?? pickPreferring(random, listNodes(model), ({ state }) => state === 'DOWN');
      if (!node) return undefined;
      const forget = random.next() < 0.3;
      return {
        description: `${node.hostname} ${node.id}${forget ? ' and forget' : ''}`,
        machine: findNodeMachine(model, node.id),
        request: toDecommissionRequest(model, node, forget, random.next() < 0.4),
        withoutSkep:
          node.role === 'WORKER' && !copied ? () => removeWithDocker(model.state, node) : undefined,
      };
    },
  },

  promote: {
    weight: 4,
    enables: ['demote'],
    choose: (lab, random) =>
      listManagers(lab.model.state).length < maxManagers
        ? chooseRoleChange(
            lab,
            pick(
              random,
              listNodes(lab.model).filter(({ role }) => role === 'WORKER'),
            ),
            'MANAGER',
          )
        : undefined,
  },

  demote: {
    weight: 1,
    choose: (lab, random) =>
      chooseRoleChange(
        lab,
        pick(
          random,
          listNodes(lab.model).filter(({ role }) => role === 'MANAGER'),
        ),
        'WORKER',
      ),
  },

  label: {
    weight: 2,
    choose: ({ model }, random) => {
      const [node, labels] = [pick(random, listNodes(model)), pickLabels(random)];
      return (
        node && {
          description: `${node.hostname} ${node.id} ${JSON.stringify(labels)}`,
          request: toLabelRequest(model, node, labels),
          withoutSkep: () =>
            updateWithDocker(model.state, node.id, { labels: { ...node.labels, ...labels } }),
        }
      );
    },
  },

  drain: {
    weight: 2,
    enables: ['activate'],
    mutation: 'drainNodes',
    choose: ({ model }, random) => {
      const node = pick(random, listMembers(model))?.node;
      return (
        node && {
          description: `${node.hostname} ${node.id}`,
          machine: findNodeMachine(model, node.id),
          request: toDrainRequest(model, node),
          withoutSkep: () => updateWithDocker(model.state, node.id, { availability: 'DRAIN' }),
        }
      );
    },
  },

  activate: {
    weight: 3,
    choose: ({ model }, random) => {
      const node = pick(
        random,
        listMembers(model).filter((member) => member.node.availability !== 'ACTIVE'),
      )?.node;
      return (
        node && {
          description: `${node.hostname} ${node.id}`,
          request: toActivationRequest(model, node),
          withoutSkep: () => updateWithDocker(model.state, node.id, { availability: 'ACTIVE' }),
        }
      );
    },
  },

  ...maintenanceStepKinds,
  ...parentStepKinds,
  ...installCommandStepKinds,
  ...ephemeralStepKinds,

  rename: {
    weight: 1,
    choose: ({ model }, random) => {
      const machine = pick(random, listMembers(model))?.machine;
      if (!machine) return undefined;
      const hostname = `${machine.hostname}r`;
      return {
        description: `${machine.name} to ${hostname}`,
        withoutSkep: async () => {
          await machine.host.rename(hostname);
          machine.hostname = hostname;
        },
      };
    },
  },

  destroy: {
    weight: 3,
    enables: ['return', 'reinstall', 'replace'],
    choose: ({ model }, random) => {
      const member = pickPreferring(
        random,
        listMembers(model).filter(({ machine }) => canFail(model, machine)),
        (member) => [...model.homes.values()].includes(member.machine),
      );
      return (
        member && {
          description: member.machine.name,
          machine: member.machine,
          withoutSkep: () => destroyMember(model, member.machine),
        }
      );
    },
  },

  // A machine that was given up starts again.
  return: {
    weight: 3,
    choose: ({ model }, random) => {
      const machine = pick(
        random,
        listKnownMachines(model).filter(({ power }) => power === 'OFF'),
      );
      return machine && { description: machine.name, withoutSkep: () => powerOn(machine) };
    },
  },

  // A machine that is gone gets a blank disk, and is enrolled as a new host.
  reinstall: {
    weight: 8,
    enables: ['join', 'replace'],
    choose: ({ model, enrol }, random) => {
      const machine = pick(random, model.machines.filter(isErasable));
      return (
        machine && {
          description: machine.name,
          withoutSkep: () => erase(machine),
          withServer: () => enrol(machine.host),
        }
      );
    },
  },

  replace: {
    weight: 10,
    choose: ({ model }, random) => {
      const machine = pick(
        random,
        listFree(model).filter(({ nodes }) => nodes.length === 0),
      );
      if (!machine || listCopies(model).length > 0) return undefined;
      const others = listKnownMachines(model).filter(({ nodes }) => nodes.length > 0);
      const gone = others.filter(({ power }) => power !== 'ON');
      const old = pickPreferring(
        random,
        random.next() < 0.1 ? others : gone,
        ({ hostname }) => hostname === machine.hostname,
      );
      if (!old) return undefined;
      const role = pickRole(model, random);
      return {
        description: `${old.name} by ${machine.name} as ${role}`,
        machine: old,
        request: toReplaceRequest(model, old, machine, role),
      };
    },
  },

  // The copy of a manager corrupts the raft group, so only workers are copied.
  clone: {
    weight: 2,
    choose: ({ model }, random) => {
      const original = pick(
        random,
        listMembers(model).filter(({ node }) => node.role === 'WORKER'),
      );
      const copy = pick(random, listFree(model));
      if (!original || !copy || listCopiedNodes(model.state).length > 0) return undefined;
      // The model could not predict when an install command must end that hold.
      if (findHeldForData(model)) return undefined;
      return {
        description: `${original.machine.name} onto ${copy.name}`,
        machine: original.machine,
        withoutSkep: async () => {
          await waitForCertificate(original.machine.host, original.node);
          copy.copiedNodeIds.add(original.node.id);
          await copy.host.cloneFrom(original.machine.host);
        },
      };
    },
  },
};

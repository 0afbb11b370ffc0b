// The steps of install commands that join: a blank machine boots with one, or one is revoked.
import { createPerform } from '../../support/perform.ts';
import type { Random } from '../../support/random.ts';
import { type StartedAgent, waitForEnrolment, waitForExit } from './agents.ts';
import { canPredictJoin, requireAutoJoin, waitForRevocationRefusal } from './install-command-join.ts';
import type { MachineLab } from './lab.ts';
import { type InstallCommand, listNodes, type Machine, toMachine } from './model.ts';
import { pick, pickLabels } from './pick.ts';
import { erase, isErasable } from './power.ts';
import { toLabelInputs } from './requests.ts';
import type { Step, StepKind } from './step.ts';

type InstallCommandSettings = Pick<InstallCommand, 'name' | 'labels' | 'availability' | 'isEphemeral'>;
type Boot = {
  /** The machine that gets a blank disk. Without one, the lab gets another machine. */
  old: Machine | undefined;
  hostname: string | undefined;
  installCommand: InstallCommand | InstallCommandSettings;
  agentFailpoint: string | undefined;
  serverFailpoint: string;
};

const maxEngines = 7;
const agentFailpoints = ['link.enrolled', 'command.started', 'command.executed'];
const serverFailpoints = [
  'enrolment.beforeAnswer',
  'audit.afterIntent',
  'autoJoin.beforeToken',
  'command.beforeSend',
  'command.beforeResult',
  'autoJoin.joined',
  'autoJoin.claimed',
  'autoJoin.configured',
  'audit.beforeOutcome',
];

const createInstallCommand = async (
  { system, model }: MachineLab,
  settings: InstallCommandSettings,
): Promise<InstallCommand> => {
  const { name, labels, availability, isEphemeral } = settings;
  const { clusters } = await system.graphql('{ clusters { id } }');
  const { payload } = await createPerform(system.server.url, system.server.adminKey)('createEnrolment', {
    name,
    minutes: 365 * 24 * 60,
    join: {
      cluster: clusters[0].id,
      labels: toLabelInputs(labels),
      availability,
      ephemeralMinutes: isEphemeral ? 1 : null,
    },
  });
  const installCommand = { ...settings, id: payload.enrolment.id, secret: payload.secret, isRevoked: false };
  model.installCommands.push(installCommand);
  return installCommand;
};

const boot = async (lab: MachineLab, options: Boot, killsServer: boolean): Promise<string> => {
  const { system, model, agents } = lab;
  const { old, hostname, agentFailpoint, serverFailpoint } = options;
  const installCommand =
    'id' in options.installCommand
      ? options.installCommand
      : await createInstallCommand(lab, options.installCommand);
  if (old) await erase(old);
  const host = old?.host ?? (await system.machines.addHost());
  if (hostname) await host.rename(hostname);

  if (installCommand.isRevoked) {
    const { agent } = await agents.start(host, installCommand.secret);
    await waitForRevocationRefusal(agent);
    model.machines.push({ ...toMachine({ host, agent, hostId: '' }, host.hostname), isForgotten: true });
    return 'REFUSED REVOKED';
  }
  const startAgent = (): Promise<StartedAgent> =>
    agents.start(host, installCommand.secret, killsServer ? undefined : agentFailpoint);
  const installedAgent = killsServer
    ? await lab.killServerAt(serverFailpoint, async () => {
        const started = await startAgent();
        await waitForExit(system.server, `the server dies at ${serverFailpoint}`);
        return started;
      })
    : await startAgent();
  const { member, name } = await waitForEnrolment(system, host, installedAgent.agent);
  const machine = { ...toMachine(member, name), installCommand, installedAgent };
  model.machines.push(machine);
  const result = await requireAutoJoin(
    lab,
    machine,
    installCommand,
    !killsServer && agentFailpoint !== undefined,
  );
  const failpoint = killsServer ? serverFailpoint : agentFailpoint && `the agent's ${agentFailpoint}`;
  return `${result} as ${name}${failpoint ? `, after a kill at ${failpoint}` : ''}`;
};

const chooseBoot = (lab: MachineLab, random: Random, isEphemeral: boolean): Step | undefined => {
  const { model, system } = lab;
  const old = pick(random, model.machines.filter(isErasable));
  if (!canPredictJoin(model) || (!old && system.machines.hosts.length >= maxEngines)) return undefined;
  const installCommands = model.installCommands.filter(
    (installCommand) => installCommand.isEphemeral === isEphemeral,
  );
  const installCommand = pick(
    random,
    random.next() < 0.2 ? installCommands : installCommands.filter(({ isRevoked }) => !isRevoked),
  ) ?? {
    name: random.next() < 0.5 ? `pool${model.installCommands.length + 1}` : null,
    labels: { pool: isEphemeral ? 'spot' : 'web', ...pickLabels(random) },
    availability: random.next() < 0.15 ? 'DRAIN' : 'ACTIVE',
    isEphemeral,
  };
  // A machine keeps its hostname by default, which its earlier node may still have.
  const namesake = random.next() > 0.75 ? pick(random, listNodes(model)) : undefined;
  const hostname =
    namesake?.hostname ?? (old && random.next() < 0.5 ? `n${model.machines.length}` : undefined);
  // The first boot is part of every run, which a second process would slow down.
  const agentFailpoint =
    model.installCommands.length > 0 && random.next() < 0.25 ? random.pick(agentFailpoints) : undefined;
  const options = {
    old,
    hostname,
    installCommand,
    agentFailpoint,
    serverFailpoint: random.pick(serverFailpoints),
  };
  const settings = JSON.stringify({
    hostname,
    availability: installCommand.availability,
    labels: installCommand.labels,
  });
  return {
    description: `${old?.name ?? 'a new machine'} ${settings}`,
    script: (killsServer) => boot(lab, options, killsServer),
  };
};

export const installCommandStepKinds: Readonly<Record<string, StepKind>> = {
  boot: { weight: 3, isForLongRuns: true, choose: (lab, random) => chooseBoot(lab, random, false) },

  bootEphemeral: {
    weight: 6,
    enables: ['vanish', 'stay', 'keep'],
    choose: (lab, random) => chooseBoot(lab, random, true),
  },

  revoke: {
    weight: 1,
    choose: ({ model }, random) => {
      const installCommand = pick(
        random,
        model.installCommands.filter(({ isRevoked }) => !isRevoked),
      );
      return (
        installCommand && {
          description: installCommand.name ?? installCommand.id,
          request: {
            mutation: 'revokeEnrolment',
            input: { id: installCommand.id },
            permissions: ['host:enrol'],
            refusals: [],
            effect: {},
            record: () => {
              installCommand.isRevoked = true;
            },
          },
        }
      );
    },
  },
};

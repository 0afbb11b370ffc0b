// The steps of install commands that join: a blank machine boots with one, or one is revoked.
import { createPerform } from '../../support/perform.ts';
import type { Random } from '../../support/random.ts';
import { type StartedAgent, waitForEnrolment, waitForExit } from './agents.ts';
import type { MachineLab } from './lab.ts';
import { canPredictJoin, requireLineJoin, waitForRevocationRefusal } from './line-join.ts';
import { type Line, listNodes, type Machine, toMachine } from './model.ts';
import { pick, pickLabels } from './pick.ts';
import { erase, isErasable } from './power.ts';
import { toLabelInputs } from './requests.ts';
import type { Step, StepKind } from './step.ts';

type LineSettings = Pick<Line, 'name' | 'labels' | 'availability' | 'isEphemeral'>;
type Boot = {
  /** The machine that gets a blank disk. Without one, the lab gets another machine. */
  old: Machine | undefined;
  hostname: string | undefined;
  line: Line | LineSettings;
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

const createLine = async ({ system, model }: MachineLab, settings: LineSettings): Promise<Line> => {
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
  const line = { ...settings, id: payload.enrolment.id, secret: payload.secret, isRevoked: false };
  model.lines.push(line);
  return line;
};

const boot = async (lab: MachineLab, options: Boot, killsServer: boolean): Promise<string> => {
  const { system, model, agents } = lab;
  const { old, hostname, agentFailpoint, serverFailpoint } = options;
  const line = 'id' in options.line ? options.line : await createLine(lab, options.line);
  if (old) await erase(old);
  const host = old?.host ?? (await system.machines.addHost());
  if (hostname) await host.rename(hostname);

  if (line.isRevoked) {
    const { agent } = await agents.start(host, line.secret);
    await waitForRevocationRefusal(agent);
    model.machines.push({ ...toMachine({ host, agent, hostId: '' }, host.hostname), isForgotten: true });
    return 'REFUSED REVOKED';
  }
  const startAgent = (): Promise<StartedAgent> =>
    agents.start(host, line.secret, killsServer ? undefined : agentFailpoint);
  const lineAgent = killsServer
    ? await lab.killServerAt(serverFailpoint, async () => {
        const started = await startAgent();
        await waitForExit(system.server, `the server dies at ${serverFailpoint}`);
        return started;
      })
    : await startAgent();
  const { member, name } = await waitForEnrolment(system, host, lineAgent.agent);
  const machine = { ...toMachine(member, name), line, lineAgent };
  model.machines.push(machine);
  const result = await requireLineJoin(lab, machine, line, !killsServer && agentFailpoint !== undefined);
  const failpoint = killsServer ? serverFailpoint : agentFailpoint && `the agent's ${agentFailpoint}`;
  return `${result} as ${name}${failpoint ? `, after a kill at ${failpoint}` : ''}`;
};

const chooseBoot = (lab: MachineLab, random: Random, isEphemeral: boolean): Step | undefined => {
  const { model, system } = lab;
  const old = pick(random, model.machines.filter(isErasable));
  if (!canPredictJoin(model) || (!old && system.machines.hosts.length >= maxEngines)) return undefined;
  const lines = model.lines.filter((line) => line.isEphemeral === isEphemeral);
  const line = pick(random, random.next() < 0.2 ? lines : lines.filter(({ isRevoked }) => !isRevoked)) ?? {
    name: random.next() < 0.5 ? `pool${model.lines.length + 1}` : null,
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
    model.lines.length > 0 && random.next() < 0.25 ? random.pick(agentFailpoints) : undefined;
  const options = { old, hostname, line, agentFailpoint, serverFailpoint: random.pick(serverFailpoints) };
  const settings = JSON.stringify({ hostname, availability: line.availability, labels: line.labels });
  return {
    description: `${old?.name ?? 'a new machine'} ${settings}`,
    script: (killsServer) => boot(lab, options, killsServer),
  };
};

export const lineStepKinds: Readonly<Record<string, StepKind>> = {
  boot: { weight: 3, isForLongRuns: true, choose: (lab, random) => chooseBoot(lab, random, false) },

  bootEphemeral: {
    weight: 6,
    enables: ['vanish', 'stay', 'keep'],
    choose: (lab, random) => chooseBoot(lab, random, true),
  },

  revoke: {
    weight: 1,
    choose: ({ model }, random) => {
      const line = pick(
        random,
        model.lines.filter(({ isRevoked }) => !isRevoked),
      );
      return (
        line && {
          description: line.name ?? line.id,
          request: {
            mutation: 'revokeEnrolment',
            input: { id: line.id },
            permissions: ['host:enrol'],
            refusals: [],
            effect: {},
            record: () => {
              line.isRevoked = true;
            },
          },
        }
      );
    },
  },
};

// Lists all measures by subject. Each has one import and one entry.
import type { Measure } from './measure.ts';
import { agentUsage } from './measures/agent-usage.ts';
import { bootStorm } from './measures/boot-storm.ts';
import { bulkLabels } from './measures/bulk-labels.ts';
import { concurrentDeployments } from './measures/concurrent-deployments.ts';
import { consoleFilter } from './measures/console-filter.ts';
import { deathToProblem } from './measures/death-to-problem.ts';
import { engineToSubscriber } from './measures/engine-to-subscriber.ts';
import { ephemeralHosts } from './measures/ephemeral-hosts.ts';
import { fanOut } from './measures/fan-out.ts';
import { fleetLabels } from './measures/fleet-labels.ts';
import { gitSync } from './measures/git-sync.ts';
import { history } from './measures/history.ts';
import { hostLimit } from './measures/host-limit.ts';
import { idleAgent } from './measures/idle-agent.ts';
import { idleFleet } from './measures/idle-fleet.ts';
import { idleServer } from './measures/idle-server.ts';
import { largeFleet } from './measures/large-fleet.ts';
import { mutationMeasure } from './measures/mutation.ts';
import { probeCost, probeDetection } from './measures/network-probes.ts';
import { nodeChanges } from './measures/node-changes.ts';
import { nodeHealth } from './measures/node-health.ts';
import { nodeList } from './measures/node-list.ts';
import { nodes } from './measures/nodes.ts';
import { patching } from './measures/patching.ts';
import { pinHold } from './measures/pin-hold.ts';
import { pipelineWait } from './measures/pipeline-wait.ts';
import { serviceLogs } from './measures/service-logs.ts';
import { services } from './measures/services.ts';
import { stackDeploy } from './measures/stack-deploy.ts';
import { stackLimits } from './measures/stack-limits.ts';
import { storm } from './measures/storm.ts';
import { usageFleet } from './measures/usage-fleet.ts';
import { usageHistory } from './measures/usage-history.ts';
import { volumeCopy, volumeDistantCopy, volumeStreamMemory } from './measures/volume-copy.ts';
import { waitingDeployment } from './measures/waiting-deployment.ts';
import { whatIf } from './measures/what-if.ts';

export const measuresBySubject: Readonly<Record<string, readonly Measure[]>> = {
  Footprint: [idleServer, idleAgent, idleFleet, agentUsage, probeCost],
  API: [engineToSubscriber, mutationMeasure, nodeChanges, nodeList, bulkLabels, nodes, fanOut],
  Deployments: [stackDeploy, pipelineWait, waitingDeployment, gitSync],
  Patching: [patching],
  'Protecting data': [pinHold],
  'Moving data': [volumeCopy, volumeDistantCopy, volumeStreamMemory],
  Monitoring: [serviceLogs, deathToProblem, usageHistory],
  'Many hosts': [
    fleetLabels,
    largeFleet,
    storm,
    nodeHealth,
    probeDetection,
    bootStorm,
    hostLimit,
    ephemeralHosts,
    history,
    usageFleet,
    whatIf,
  ],
  'Many services and large stacks': [services, stackLimits, concurrentDeployments],
  Console: [consoleFilter],
};

export const measures: readonly Measure[] = Object.values(measuresBySubject).flat();

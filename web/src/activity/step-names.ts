// The display names of an operation's steps. Their own names are part of the API.
import { formatEnum } from '../ui/format.ts';

const stepLabels = new Map([
  ['await down', 'wait until the node is down'],
  ['await empty', 'wait for tasks to leave'],
  ['await the last demotion settled', 'wait for the last demotion'],
  ['await stop', 'wait for the tasks to stop'],
  ['await turn', 'wait in the queue'],
  ['back', 'wait for the node to return'],
  ['confirm', 'confirm that the source is unchanged'],
  ['converge', 'wait for tasks'],
  ['deployStack', 'deploy'],
  ['go-ahead', 'wait to continue'],
  ['observe', 'check the result'],
  ['send', 'send to Docker'],
  ['store key', 'store the unlock key'],
  ['switch', 'switch to the copy'],
]);

/** In a fleet step such as `labels:Web_2`, the part after the colon is a name and stays unchanged. */
export const formatStepName = (step: string): string => {
  const [type = '', ...name] = step.split(':');
  return [stepLabels.get(type) ?? formatEnum(type).replace(/^await /, 'wait for '), ...name].join(': ');
};

// Shows the steps to recover a node that is down.
import '../style/guide.css';
import type { ReactNode } from 'react';
import { sh } from '../../../shared/shell-quote.ts';
import { CopyField } from '../ui/copy-field.tsx';
import { Section } from '../ui/page.tsx';

const rejoinNote = (
  <p className="quiet">It joins by itself and takes new tasks. This page updates by itself.</p>
);

const engineSteps = [
  <>
    <h3>Restart Docker on it</h3>
    <CopyField text="sudo systemctl restart docker" label="command to restart Docker" />
  </>,
  <>
    <h3>If that does not help, see why Docker does not start</h3>
    <CopyField text="sudo journalctl -u docker -n 50" label="command to show the log of Docker" />
    {rejoinNote}
  </>,
];

/** The machine may merely be cut off, so these steps stop none of its containers. */
const listSilenceSteps = (address: string): ReactNode[] => [
  <>
    <h3>Check whether the machine answers</h3>
    <CopyField text={sh`ping -c 3 ${address}`} label="command to reach the machine" />
  </>,
  <>
    <h3>If it does, make sure that Docker and the agent run on it</h3>
    <CopyField text="sudo systemctl start docker skep-agent" label="command to start Docker" />
  </>,
  <>
    <h3>If the node stays down, check the power and the network of the machine</h3>
    {rejoinNote}
  </>,
];

/** @param isEngineDown whether the node's agent has reported that its engine does not respond. */
export const NodeRecoveryGuide = ({ address, isEngineDown }: { address: string; isEngineDown: boolean }) => {
  const steps = isEngineDown ? engineSteps : listSilenceSteps(address);
  return (
    <Section title="How to get it back">
      <ol className="guide">
        {steps.map((step, index) => (
          // biome-ignore lint/suspicious/noArrayIndexKey: a step is identified by its position
          <li key={index} data-n={index + 1}>
            {step}
          </li>
        ))}
      </ol>
    </Section>
  );
};

// Shows the steps to recover a node that is down.
import '../style/guide.css';
import { sh } from '../../../shared/shell-quote.ts';
import { CopyField } from '../ui/copy-field.tsx';
import { Section } from '../ui/page.tsx';

/**
 * @param hasAgent whether the node's agent is connected, which means that the machine and its network work.
 */
export const NodeRecoveryGuide = ({ address, hasAgent }: { address: string; hasAgent: boolean }) => {
  const steps = [
    !hasAgent && (
      <>
        <h3>Check whether the machine answers</h3>
        <CopyField text={sh`ping -c 3 ${address}`} label="command to reach the machine" />
      </>
    ),
    <>
      <h3>{hasAgent ? 'Restart Docker on it' : 'If it does, restart Docker and the agent on it'}</h3>
      <CopyField
        text={`sudo systemctl restart docker${hasAgent ? '' : ' skep-agent'}`}
        label="command to restart Docker"
      />
    </>,
    <>
      <h3>
        {hasAgent ? 'If that does not help, restart the machine' : 'If it does not, restart the machine'}
      </h3>
      <p className="quiet">It joins by itself and takes new tasks. This page updates by itself.</p>
    </>,
  ].filter(Boolean);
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

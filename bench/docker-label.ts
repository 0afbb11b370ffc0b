// Sets a node's label through dockerode, as the reference for Skep's label changes.
import type Docker from 'dockerode';

type EngineNode = { Version: { Index: number }; Spec: { Labels: Record<string, string> } };

/**
 * Sets a label as a typical script would: reads the node, updates it with that version, and retries on a
 * version conflict.
 */
export const setLabelWithDocker = async (
  docker: Docker,
  id: string,
  key: string,
  value: string,
): Promise<void> => {
  const node = docker.getNode(id);
  for (;;) {
    const { Version, Spec } = (await node.inspect()) as EngineNode;
    try {
      await node.update({ version: Version.Index, ...Spec, Labels: { ...Spec.Labels, [key]: value } });
      return;
    } catch (error) {
      if (!String(error).includes('out of sequence')) throw error;
    }
  }
};

// Predicts from a service's spec and tasks whether a pin would keep each replica with its data.
import { followsPin } from '../../../../shared/service-pins.ts';
import type { ImpactService } from './state.ts';

/** @param tasks those that have a node. */
export const canPin = (spec: ImpactService, tasks: readonly { position: number }[]): boolean => {
  if (spec.mode !== 'REPLICATED' || spec.mayEndByItself || followsPin(spec)) return false;
  const nodeCount = new Set(tasks.map(({ position }) => position)).size;
  const isPerSlot = spec.mounts.some(({ source }) => source.includes('.Slot'));
  return nodeCount <= 1 || (nodeCount === tasks.length && !spec.isStartFirst && !isPerSlot);
};

// A chart whose values can be read with a mouse, a finger, the keyboard or a screen reader.
import { type KeyboardEvent, type PointerEvent, useEffect, useRef, useState } from 'react';
import type uPlot from 'uplot';
import { useTheme } from '../frame/theme.ts';
import { type ChartMetric, describeStep, getMarkStep, type Timeline } from './chart-model.ts';
import { drawPlot } from './draw-plot.ts';

/** A step can be narrower than a pointer can aim. */
const markSnapPixels = 4;

export default ({ timeline, metric }: { timeline: Timeline; metric: ChartMetric }) => {
  const container = useRef<HTMLDivElement>(null);
  const [plot, setPlot] = useState<uPlot | null>(null);
  const [selected, setSelected] = useState<number | null>(null);
  const theme = useTheme();
  const lastStep = timeline.times.length - 1;
  const step = Math.min(selected ?? lastStep, lastStep);
  const markedSteps = timeline.marks.map((mark) => getMarkStep(timeline, mark));

  // biome-ignore lint/correctness/useExhaustiveDependencies: the canvas takes its colours from the theme
  useEffect(() => {
    const element = container.current;
    if (!element) return;
    const drawn = drawPlot(element, timeline, metric);
    const observer = new ResizeObserver(() =>
      drawn.setSize({ width: element.clientWidth, height: element.clientHeight }),
    );
    observer.observe(element);
    setPlot(drawn);
    return () => {
      observer.disconnect();
      drawn.destroy();
    };
  }, [timeline, metric, theme]);

  useEffect(() => {
    plot?.setCursor({ left: selected === null ? -10 : (plot.over.clientWidth * step) / lastStep, top: 0 });
  }, [plot, selected, step, lastStep]);

  const select = (target: number): void => setSelected(Math.max(0, Math.min(lastStep, target)));
  const selectAtPointer = ({ clientX }: PointerEvent): void => {
    if (!plot) return;
    const { left, width } = plot.over.getBoundingClientRect();
    const position = ((clientX - left) / width) * lastStep;
    const getDistance = (other: number): number => (Math.abs(other - position) * width) / lastStep;
    const [nearest] = markedSteps
      .filter((marked) => getDistance(marked) <= markSnapPixels)
      .sort((a, b) => getDistance(a) - getDistance(b));
    select(nearest ?? Math.round(position));
  };
  const selectByKey = (event: KeyboardEvent): void => {
    if (event.key === 'Escape') setSelected(null);
    const target = {
      ArrowLeft: step - 1,
      ArrowDown: step - 1,
      ArrowRight: step + 1,
      ArrowUp: step + 1,
      PageDown: markedSteps.findLast((marked) => marked < step) ?? 0,
      PageUp: markedSteps.find((marked) => marked > step) ?? lastStep,
      Home: 0,
      End: lastStep,
    }[event.key];
    if (target === undefined || event.altKey || event.metaKey) return;
    event.preventDefault();
    event.stopPropagation();
    select(target);
  };

  const description = describeStep(timeline, metric, step);
  return (
    <div
      className="usage-plot"
      role="slider"
      tabIndex={0}
      aria-label={`${metric.title} over time`}
      aria-valuemin={0}
      aria-valuemax={lastStep}
      aria-valuenow={step}
      aria-valuetext={description.join('. ')}
      onPointerDown={selectAtPointer}
      onPointerMove={selectAtPointer}
      onPointerLeave={({ pointerType }) => pointerType === 'mouse' && setSelected(null)}
      onPointerCancel={() => setSelected(null)}
      onKeyDown={selectByKey}
      onFocus={() => select(step)}
      onBlur={() => setSelected(null)}
    >
      <div ref={container} className="usage-canvas" />
      {selected !== null && (
        <div className="usage-tooltip" data-side={step > lastStep * 0.45 ? 'left' : 'right'}>
          {description.map((line) => (
            <div key={line}>{line}</div>
          ))}
        </div>
      )}
    </div>
  );
};

// Draws a usage chart with uPlot: averages as lines, peaks as areas, the limit and the marks.
import uPlot from 'uplot';
import 'uplot/dist/uPlot.min.css';
import {
  type ChartMetric,
  findPeak,
  formatValue,
  getMarkStep,
  listDeploymentLabels,
  type Timeline,
} from './chart-model.ts';

const timeFormat = new Intl.DateTimeFormat('en-GB', { hour: '2-digit', minute: '2-digit' });
const dayFormat = new Intl.DateTimeFormat('en-GB', { day: 'numeric', month: 'short' });
const daySeconds = 86_400;
const dayIncrements = [1, 2, 3, 7].map((days) => days * daySeconds);
const timeIncrements = [1, 2, 5, 10, 15, 30, 60, 120, 180, 360, 720].map((minutes) => minutes * 60);
const byteIncrements = Array.from({ length: 54 }, (_, power) => 2 ** power);
const coreIncrements = [0.01, 0.1, 1, 10, 100, 1_000].flatMap((factor) => [factor, 2 * factor, 5 * factor]);
/** A limit that is further above the peak is left out, because it would flatten the line. */
const maxLimitRatio = 10;

/** A canvas understands neither variables nor `light-dark()`. */
const resolveColor = (element: HTMLElement, token: string, opacity = 1): string => {
  element.style.color = `var(${token})`;
  const { color } = getComputedStyle(element);
  element.style.color = '';
  return color.replace(/^rgb\((.*)\)$/, `rgba($1, ${opacity})`);
};

const getAxisMax = (metric: ChartMetric): number => {
  const peak = findPeak(metric) ?? 0;
  const limits = (metric.limit?.peaks ?? []).map((limit) =>
    limit && limit <= peak * maxLimitRatio ? limit : 0,
  );
  return metric.max ?? Math.max(metric.unit === 'cores' ? 0.02 : 1_024, peak, ...limits) * 1.1;
};

const formatTick = (unit: ChartMetric['unit'], value: number): string =>
  unit === 'cores' ? String(Number(value.toFixed(2))) : formatValue(unit, value).replace('.0 ', ' ');

/** A value between two gaps has no line, so it needs a dot. */
const listIsolatedSteps = (plot: uPlot, series: number): number[] =>
  Array.from(plot.data[series] ?? []).flatMap((value, step, values) =>
    value != null && values[step - 1] == null && values[step + 1] == null ? step : [],
  );

/** The kinds differ in shape too: a triangle above for a deployment, a square below for a kill. */
const drawMarks = (plot: uPlot, timeline: Timeline, colors: { deployment: string; kill: string }): void => {
  const { ctx, bbox } = plot;
  const pixel = uPlot.pxRatio;
  ctx.save();
  for (const mark of timeline.marks) {
    const x = Math.round(plot.valToPos(plot.data[0][getMarkStep(timeline, mark)] ?? 0, 'x', true));
    ctx.fillStyle = mark.kind === 'DEPLOYMENT' ? colors.deployment : colors.kill;
    ctx.globalAlpha = 0.4;
    ctx.fillRect(x, bbox.top, pixel, bbox.height);
    ctx.globalAlpha = 1;
    ctx.beginPath();
    if (mark.kind === 'DEPLOYMENT') {
      ctx.moveTo(x - 4 * pixel, bbox.top - 6 * pixel);
      ctx.lineTo(x + 5 * pixel, bbox.top - 6 * pixel);
      ctx.lineTo(x + pixel / 2, bbox.top + pixel);
    } else ctx.rect(x - 3 * pixel, bbox.top + bbox.height - 4 * pixel, 7 * pixel, 7 * pixel);
    ctx.fill();
  }
  ctx.restore();
};

/** Where labels would overlap, the newer one is drawn. The tooltip names every deployment. */
const drawDeploymentLabels = (plot: uPlot, timeline: Timeline, color: string, fontFamily: string): void => {
  const { ctx, bbox } = plot;
  const pixel = uPlot.pxRatio;
  ctx.save();
  ctx.font = `${11 * pixel}px ${fontFamily}`;
  ctx.fillStyle = color;
  ctx.textAlign = 'left';
  ctx.textBaseline = 'bottom';
  let freeUntil = ctx.canvas.width;
  for (const { step, text } of listDeploymentLabels(timeline)) {
    const { width } = ctx.measureText(text);
    const x = plot.valToPos(plot.data[0][step] ?? 0, 'x', true);
    const left = Math.max(0, Math.min(x - width / 2, ctx.canvas.width - width));
    if (left + width > freeUntil) continue;
    ctx.fillText(text, left, bbox.top - 8 * pixel);
    freeUntil = left - 6 * pixel;
  }
  ctx.restore();
};

export const drawPlot = (element: HTMLElement, timeline: Timeline, metric: ChartMetric): uPlot => {
  const color = (token: string, opacity?: number): string => resolveColor(element, token, opacity);
  const markColors = { deployment: color('--busy-fill'), kill: color('--bad-fill') };
  const labelColor = color('--busy');
  const { fontFamily } = getComputedStyle(element);
  const spanSeconds = timeline.times.length * timeline.stepSeconds;
  const axis: uPlot.Axis = {
    stroke: color('--ink-3'),
    font: `11px ${fontFamily}`,
    ticks: { show: false },
    grid: { stroke: color('--line'), width: 1 },
  };
  const dots = (fill: string): uPlot.Series.Points => ({
    show: false,
    filter: listIsolatedSteps,
    size: 5,
    width: 0,
    fill,
  });
  const lines = metric.lines.flatMap((_, index): uPlot.Series[] => {
    const token = index === 0 ? '--ink-2' : '--task-1';
    return [
      { stroke: color(token, 0.35), fill: color(token, 0.14), width: 1, points: dots(color(token, 0.35)) },
      { stroke: color(token), width: 1.5, points: dots(color(token)) },
    ];
  });
  const limitColor = color('--warn-fill');
  const columns = [
    ...metric.lines.flatMap(({ series }) => [series?.peaks, series?.averages]),
    metric.limit?.peaks,
  ];
  return new uPlot(
    {
      width: element.clientWidth,
      height: element.clientHeight,
      padding: [listDeploymentLabels(timeline).length > 0 ? 22 : 10, 18, 0, 0],
      legend: { show: false },
      // The component moves the cursor, because uPlot handles neither touch nor keys.
      cursor: { y: false, points: { show: false } },
      scales: { y: { range: [0, getAxisMax(metric)] } },
      axes: [
        {
          ...axis,
          size: 24,
          space: 56,
          grid: { show: false },
          values: (_plot, ticks, _axis, _space, increment) =>
            ticks.map((seconds) => (increment < daySeconds ? timeFormat : dayFormat).format(seconds * 1_000)),
          incrs: spanSeconds > 2 * daySeconds ? dayIncrements : [...timeIncrements, ...dayIncrements],
        },
        {
          ...axis,
          size: 62,
          space: 22,
          incrs: metric.unit === 'cores' ? coreIncrements : byteIncrements,
          values: (_, ticks) => ticks.map((value) => formatTick(metric.unit, value)),
        },
      ],
      series: [
        {},
        ...lines,
        { stroke: limitColor, dash: [4 * uPlot.pxRatio, 4 * uPlot.pxRatio], points: dots(limitColor) },
      ],
      hooks: {
        drawAxes: [
          (plot) => drawMarks(plot, timeline, markColors),
          (plot) => drawDeploymentLabels(plot, timeline, labelColor, fontFamily),
        ],
      },
    },
    [
      timeline.times.map((at) => Date.parse(at) / 1_000),
      ...columns.map((values) => timeline.times.map((_, step) => values?.[step] ?? null)),
    ],
    element,
  );
};

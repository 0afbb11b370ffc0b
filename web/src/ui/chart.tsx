// A line chart of the last 24 hours, with the current value and the start and end times.
import '../style/health.css';
import { formatTimeOrDate } from './time.tsx';

export type ChartPoint = { at: string; value: number | null };

const [width, height] = [300, 50];

/** Null values break the line instead of being interpolated. */
const buildPaths = (points: readonly ChartPoint[], max: number): { line: string; area: string } => {
  const times = points.map(({ at }) => Date.parse(at));
  const [from = 0, to = 0] = [times[0], times.at(-1)];
  const segments: string[][] = [[]];
  const xValues: number[][] = [[]];
  points.forEach(({ value }, index) => {
    if (value === null) {
      segments.push([]);
      xValues.push([]);
      return;
    }
    const x = to === from ? width : (((times[index] ?? from) - from) / (to - from)) * width;
    const y = height - (Math.min(value, max) / max) * height;
    segments.at(-1)?.push(`${x.toFixed(1)} ${y.toFixed(1)}`);
    xValues.at(-1)?.push(x);
  });
  const bounded = segments.map((points, index) => ({
    points,
    first: xValues[index]?.[0],
    last: xValues[index]?.at(-1),
  }));
  const lines = bounded.filter(({ points }) => points.length > 1);
  return {
    line: lines.map(({ points }) => `M${points.join(' L')}`).join(' '),
    area: lines
      .map(({ points, first, last }) => `M${first} ${height} L${points.join(' L')} L${last} ${height}z`)
      .join(' '),
  };
};

/** @param max the top of the axis. It defaults to 20% above the highest value. */
export const Chart = ({
  title,
  currentValue,
  caption,
  points,
  max = Math.max(1, ...points.map(({ value }) => value ?? 0)) * 1.2,
}: {
  title: string;
  currentValue: string;
  caption: string;
  points: readonly ChartPoint[];
  max?: number;
}) => {
  const { line, area } = buildPaths(points, max);
  const [first, last] = [points[0], points.at(-1)];
  return (
    <div>
      <h3>{title}</h3>
      <p>
        {currentValue} <small>{caption}</small>
      </p>
      {line !== '' && first && last && (
        <>
          <svg
            className="line"
            viewBox={`0 0 ${width} ${height}`}
            preserveAspectRatio="none"
            role="img"
            aria-label={`${title} since ${formatTimeOrDate(first.at)}`}
          >
            <path className="area" d={area} />
            <path d={line} />
          </svg>
          <div className="axis">
            <span>{formatTimeOrDate(first.at)}</span>
            <span>{formatTimeOrDate(last.at)}</span>
          </div>
        </>
      )}
    </div>
  );
};

// Limits Activity to a range of days, in the browser's time zone. The URL holds exact times.
import { useQueryParam } from '../ui/use-query-param.ts';

const toDay = (date: Date): string =>
  Number.isNaN(date.getTime()) ? '' : date.toLocaleDateString('sv-SE').padStart(10, '0');

/** Returns the start of the day `offset` days later. */
const toTime = (day: string, offset: number): string | null => {
  const date = new Date(`${day}T00:00`);
  date.setDate(date.getDate() + offset);
  return Number.isNaN(date.getTime()) ? null : date.toISOString();
};

const DayField = ({ label, param }: { label: string; param: 'from' | 'to' }) => {
  const [time, setTime] = useQueryParam(param);
  // `to` is exclusive, so it is the start of the day after the last one.
  const offset = param === 'to' ? 1 : 0;
  const day = toDay(new Date(Date.parse(time) - offset));
  return (
    <label>
      {label}
      <input
        type="date"
        max="9999-12-30"
        value={day}
        onChange={({ currentTarget: { value } }) => setTime(toTime(value, offset))}
      />
    </label>
  );
};

export const DateFilter = () => (
  <span className="days">
    <DayField label="From" param="from" />
    <DayField label="Until" param="to" />
  </span>
);

// Values over time. Lines differ in their dashes as well as their colours.
import { useEffect, useRef, useState } from "preact/hooks";
import uPlot from "uplot";
import { clock, count, day, time } from "./format";
import { useWidth } from "./layout";
import { colour, theme, type Tone } from "./theme";

const TONES: Tone[] = ["blue", "amber", "green", "violet", "red", "grey"];
const DASHES = [[], [6, 3], [2, 3], [10, 3, 2, 3], [12, 5], [1, 6]];
const COMPACT = new Intl.NumberFormat("en", { notation: "compact", maximumSignificantDigits: 3 });
const WHOLE_STEPS = Array.from({ length: 9 }, (_, power) => [1, 2, 5].map((it) => it * 10 ** power)).flat();
export const SERIES_MAX = TONES.length;

export interface Series {
  label: string;
  values: (number | null)[];
}

interface ChartProps {
  /** UNIX seconds. */
  times: number[];
  series: Series[];
  height?: number;
  /** The axis has only whole numbers. */
  isCount?: boolean;
}

/** The legend has the values under the pointer, or the last ones. */
export function Chart({ times, series, height = 150, isCount = false }: ChartProps) {
  const box = useRef<HTMLDivElement>(null);
  const plot = useRef<uPlot>(undefined);
  const width = useWidth(box);
  const [pointed, setPointed] = useState<number | null>();
  const data: uPlot.AlignedData = [times, ...series.map((it) => it.values)];
  useEffect(() => {
    if (!box.current || !width) return;
    const hooks = { setCursor: [({ cursor }: uPlot) => setPointed(cursor.idx)] };
    const made = (plot.current = new uPlot({ ...options(series, isCount), width, height, hooks }, data, box.current));
    return () => made.destroy();
  }, [width, theme.value, series.length]);
  useEffect(() => plot.current?.setData(data), [series]);
  return (
    <>
      <div ref={box} class="chart" style={{ height: `${height}px` }} aria-hidden />
      <div class="row legend">
        {series.map(({ label, values }, at) => (
          <span class={TONES[at]}>
            <svg width="24" height="8">
              <path d="M0 4h24" stroke-dasharray={DASHES[at]?.join()} />
            </svg>
            {label} <b>{figure(values.at(pointed ?? -1))}</b>
          </span>
        ))}
        <span class="end">{time(times.at(pointed ?? -1))}</span>
      </div>
    </>
  );
}

const figure = (value?: number | null) => (value && value < 1 ? COMPACT.format(value) : count(value));

function tick(unixS: number) {
  if (unixS % 1) return "";
  if (unixS % 60) return `${clock(unixS)}:${String(unixS % 60).padStart(2, "0")}`;
  return clock(unixS) === "00:00" ? day(unixS) : clock(unixS);
}

function options(series: Series[], isCount: boolean): Omit<uPlot.Options, "width" | "height"> {
  const axis = { stroke: colour("muted"), font: "11px Inter, system-ui, sans-serif", ticks: { show: false } };
  const line = (tone: Tone, at: number) => ({
    stroke: colour(tone),
    fill: at ? undefined : `${colour(tone)}18`,
    width: 2,
    dash: DASHES[at]?.map((px) => px * devicePixelRatio),
    points: { show: false },
  });

  return {
    legend: { show: false },
    cursor: { y: false, drag: { x: false } },
    scales: { y: { range: (_plot, _min, max) => [0, max * 1.1 || 1] } },
    series: [{}, ...TONES.slice(0, series.length).map(line)],
    axes: [
      { ...axis, size: 24, space: 70, grid: { show: false }, values: (_, all) => all.map(tick) },
      {
        ...axis,
        size: 48,
        space: 22,
        ...(isCount && { incrs: WHOLE_STEPS }),
        grid: { stroke: colour("line"), width: 1 },
        values: (_, all) => all.map((it) => COMPACT.format(it)),
      },
    ],
  };
}

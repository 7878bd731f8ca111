/** Draws one graph with uPlot. This file is loaded with the first graph that comes into sight. */
import UPlot from 'uplot';
import 'uplot/dist/uPlot.min.css';
import { tokenColour } from '../../shared/design/environment.ts';
import { minuteTime } from '../../shared/words/time.ts';
import type { Graph, Mark } from './graphs.ts';

const AXIS_HEIGHT = 22;
/** The same for all graphs, so that their times stand below each other. */
const AXIS_WIDTH = 46;
/** The distances between the times of the axis. A time is shown without seconds. */
const TICKS_MS = [1, 2, 5, 10, 15, 30, 60, 120, 180, 360, 720].map((minutes) => minutes * 60_000);
/** The axis of the first few values reaches into the future. One bar would otherwise fill the whole graph. */
const LEAST_POINTS = 10;
/** A mark is so many pixels wider than its time, so that a short one can be seen. */
const MARK_MARGIN = 4;
/** Marks have a lane above the scale. Inside of it they would read as values. In pixels. */
const LANE = { height: 4, gap: 5 };

export interface PlotOptions {
  readonly graph: Graph;
  readonly marks: readonly Mark[];
  readonly pointMs: number;
  readonly width: number;
  readonly height: number;
  /** Plots with the same key share their cursor. */
  readonly syncKey: string;
  pointed(point: number | null): void;
}

export function drawPlot(
  element: HTMLElement,
  { graph, height, marks, pointed, pointMs, syncKey, width }: PlotOptions,
): UPlot {
  const font = `11px ${getComputedStyle(element).fontFamily}`;
  const drawMarks = (plot: UPlot): void => {
    const { bbox, ctx } = plot;
    const xOf = (timeMs: number): number =>
      Math.min(bbox.left + bbox.width, Math.max(bbox.left, plot.valToPos(timeMs, 'x', true)));
    const margin = MARK_MARGIN * devicePixelRatio;
    ctx.save();
    ctx.fillStyle = tokenColour('warn');
    const top = bbox.top - (LANE.height + LANE.gap) * devicePixelRatio;
    for (const { beginMs, endMs } of marks) {
      const wide = xOf(endMs) - xOf(beginMs) + margin;
      const left = Math.min(xOf(beginMs) - margin / 2, bbox.left + bbox.width - wide);
      ctx.fillRect(left, top, wide, LANE.height * devicePixelRatio);
    }
    ctx.restore();
  };
  // A point between two gaps has no line, and would be invisible.
  const alone = graph.line.flatMap((value, at, all) =>
    value !== null && (all[at - 1] ?? all[at + 1] ?? null) === null ? at : [],
  );
  const last = graph.timesMs.length - 1;
  const [firstMs = 0] = graph.timesMs;
  const timesMs = Array.from({ length: Math.max(LEAST_POINTS, last + 1) }, (_, at) => firstMs + at * pointMs);
  const bars = UPlot.paths.bars?.({ size: [1, Infinity, 1] });
  const options: UPlot.Options = {
    width,
    height,
    ms: 1,
    padding: [LANE.height + LANE.gap + 2, 2, 0, 0],
    legend: { show: false },
    cursor: { y: false, points: { show: false }, drag: { x: false, y: false }, sync: { key: syncKey } },
    scales: {
      x: { range: [firstMs - pointMs / 2, firstMs + (timesMs.length - 0.5) * pointMs] },
      y: { range: [0, graph.top] },
    },
    axes: [
      {
        font,
        size: AXIS_HEIGHT,
        gap: 7,
        space: 64,
        incrs: TICKS_MS,
        stroke: tokenColour('text-faint'),
        ticks: { show: false },
        grid: { stroke: tokenColour('line'), width: 1 },
        border: { show: true, stroke: tokenColour('line'), width: 1 },
        // A time at the edge would be cut off.
        values: (plot, times) =>
          times.map((time) => (plot.valToPos(time, 'x') > width - AXIS_WIDTH - 20 ? '' : minuteTime(time))),
      },
      {
        font,
        size: AXIS_WIDTH,
        gap: 6,
        stroke: tokenColour('text-faint'),
        ticks: { show: false },
        grid: { stroke: tokenColour('line'), width: 1 },
        splits: () => [0, graph.top / 2, graph.top],
        values: (_plot, values) => values.map((value) => (value === 0 ? '0' : graph.tickOf(value))),
      },
    ],
    series: [
      {},
      { width: 0, fill: tokenColour('accent-line'), points: { show: false }, ...(bars && { paths: bars }) },
      {
        width: 1.25,
        stroke: tokenColour('accent'),
        points: { show: false, size: 4, fill: tokenColour('accent'), filter: () => alone },
      },
    ],
    hooks: {
      drawAxes: [drawMarks],
      setCursor: [({ cursor }) => pointed(typeof cursor.idx === 'number' && cursor.idx <= last ? cursor.idx : null)],
    },
  };
  return new UPlot(
    options,
    [timesMs, ...[graph.shade, graph.line].map((points) => timesMs.map((_, at) => points[at] ?? null))],
    element,
  );
}

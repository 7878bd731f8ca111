/** Writes Prometheus's text format, version 0.0.4. Pure. */

export const CONTENT_TYPE = 'text/plain; version=0.0.4; charset=utf-8';

export type Labels = Readonly<Record<string, string | number | boolean>>;
export type Sample = readonly [labels: Labels, value: number | boolean];

export interface Metric {
  readonly name: string;
  readonly type: 'gauge' | 'counter' | 'untyped';
  readonly help: string;
  readonly samples: readonly Sample[];
}

const metricOf =
  (type: Metric['type']) =>
  (name: string, help: string, samples: readonly Sample[] | number | boolean): Metric => ({
    name,
    type,
    help,
    samples: typeof samples === 'object' ? samples : [[{}, samples]],
  });

export const gauge = metricOf('gauge');
export const counter = metricOf('counter');
/** For names of ha_cluster_exporter that promtool refuses with a type. Prometheus stores them all the same. */
export const untyped = metricOf('untyped');

function labelText(labels: Labels): string {
  const pairs = Object.keys(labels)
    .sort()
    .map((name) => `${name}="${String(labels[name]).replace(/[\\"]/g, '\\$&').replaceAll('\n', '\\n')}"`);
  return pairs.length === 0 ? '' : `{${pairs.join(',')}}`;
}

const valueText = (value: number): string =>
  String(value)
    .replace(/^Infinity/, '+Inf')
    .replace('Infinity', 'Inf');

/** Leaves out metrics without samples. Of samples with the same labels the last one stays, because Prometheus refuses the others. */
export const metricsText = (metrics: readonly Metric[]): string =>
  metrics
    .filter(({ samples }) => samples.length > 0)
    .flatMap(({ help, name, samples, type }) => [
      `# HELP ${name} ${help}\n# TYPE ${name} ${type}\n`,
      ...[...new Map(samples.map(([labels, value]) => [labelText(labels), Number(value)]))].map(
        ([labels, value]) => `${name}${labels} ${valueText(value)}\n`,
      ),
    ])
    .join('');

/** The address and port on which this node serves its metrics. Without this file it serves none. */
import { rmSync } from 'node:fs';
import { isIP, isIPv6 } from 'node:net';
import { join } from 'node:path';
import * as z from 'zod/mini';
import { readFileOrNull, replaceFile } from './durable-file.ts';
import type { NodeLayout } from './layout.ts';

/** Raised when an older agent would misread the file. */
const FORMAT = 1;

export interface MetricsPort {
  readonly address: string;
  readonly port: number;
}

const stored = z.object({
  format: z.literal(FORMAT),
  address: z.string().check(z.refine((text) => isIP(text) !== 0)),
  port: z.int().check(z.minimum(1), z.maximum(65_535)),
});

/** build/units/ringmaster-metrics.service looks for it too. */
export const metricsPortFile = ({ home }: Pick<NodeLayout, 'home'>): string => join(home, 'metrics.json');

/** Null while the port is off. Throws a sentence for a file that it cannot read: no port is opened by a guess. */
export function readMetricsPort(layout: Pick<NodeLayout, 'home'>): MetricsPort | null {
  const file = metricsPortFile(layout);
  const bytes = readFileOrNull(file);
  if (bytes === null) return null;
  try {
    const { address, port } = stored.parse(JSON.parse(new TextDecoder().decode(bytes)));
    return { address, port };
  } catch {
    throw new Error(`${file} is damaged, or was written by a newer agent: "pvecm metrics enable" rewrites it`);
  }
}

export function writeMetricsPort(layout: Pick<NodeLayout, 'home'>, where: MetricsPort | null): void {
  if (where === null) rmSync(metricsPortFile(layout), { force: true });
  else replaceFile(metricsPortFile(layout), `${JSON.stringify({ format: FORMAT, ...where })}\n`);
}

export const endpointOf = ({ address, port }: MetricsPort): string =>
  `${isIPv6(address) ? `[${address}]` : address}:${port}`;

/** The calls that examine a cluster: incidents, the check-up and a report. They only read. */
import * as z from 'zod';
import { saveCapture } from '../captures/save-capture.ts';
import { clusterIncidents, clusterLines, linesAround } from '../incidents/cluster-incidents.ts';
import { reportPiece, supportReport } from '../incidents/support-report.ts';
import type { Calls } from './call.ts';
import { id } from './schemas.ts';

const time = z.number().min(0).max(1e14);

export const incidentCalls = {
  incidents: {
    input: z.tuple([id, time]),
    permission: 'always',
    run: ({ fleet }, clusterId, sinceMs) => clusterIncidents(fleet, clusterId, sinceMs),
  },
  logLines: {
    input: z.tuple([
      id,
      z.object({
        sinceMs: time,
        untilMs: z.union([z.null(), time]),
        nodes: z.array(z.string().max(255)).max(400),
        text: z.string().max(1000),
        most: z.number().int().min(1).max(5000),
      }),
    ]),
    permission: 'always',
    run: ({ fleet }, clusterId, query) => clusterLines(fleet, clusterId, query),
  },
  linesAround: {
    input: z.tuple([id, z.object({ time: z.iso.datetime(), node: z.string().max(255), text: z.string().max(1000) })]),
    permission: 'always',
    run: ({ fleet }, clusterId, line) => linesAround(fleet, clusterId, line),
  },
  supportReport: {
    input: z.tuple([id, time]),
    permission: 'always',
    run: ({ fleet }, clusterId, sinceMs) =>
      supportReport(fleet, clusterId, sinceMs, async () => (await saveCapture(fleet, clusterId)).text),
  },
  reportPiece: {
    input: z.tuple([id, z.number().int().min(0)]),
    permission: 'always',
    run: (_context, reportId, piece) => reportPiece(reportId, piece),
  },
} satisfies Partial<Calls>;

/** The calls for the health check of a cluster. */
export const checkupCalls = {
  checkUp: {
    input: z.tuple([id, z.literal('just-connected').optional()]),
    permission: 'always',
    run: ({ checkups }, clusterId, when) => checkups.run(clusterId, { measuresAll: true, isFresh: when !== undefined }),
  },
  acknowledge: {
    input: z.tuple([
      id,
      z.array(z.object({ fault: z.string().max(64), node: z.string().max(255), atMs: time })).max(20_000),
    ]),
    permission: 'always',
    async run({ acknowledgements, changed, checkups, fleet }, clusterId, events) {
      acknowledgements.add(fleet.cluster(clusterId).id, events);
      fleet.reassess();
      changed();
      // Our agent stores it too, for "pvecm status". Without quorum that fails, and only this computer knows of it.
      const writer = fleet.reachableMembers(clusterId)[0];
      if (fleet.refusal(clusterId) === null) await writer?.client?.acknowledge(events).catch(() => undefined);
      // The findings of a health check count until the next one.
      const { news = [] } = checkups.stateOf(fleet.cluster(clusterId)).last ?? {};
      if (news.some((found) => events.some(({ fault }) => fault === found.fault))) await checkups.run(clusterId);
    },
  },
} satisfies Partial<Calls>;

/** Reads the text of `ha-manager status` (status in src/PVE/API2/HA/Status.pm). Pure. */
import type { ProxmoxHa } from './proxmox-ha.ts';

/** The state of the manager and the requested state behind each word of get_verbose_service_state in src/PVE/HA/Tools.pm. */
const STATES = new Map<string, readonly [state: string | null, requested: string]>([
  ['starting', ['started', 'started']],
  ['stopping', ['started', 'stopped']],
  ['stopped', ['stopped', 'stopped']],
  ['request_stop', ['request_stop', 'stopped']],
  ['disabled', ['stopped', 'disabled']],
  ['clearing error flag', ['error', 'disabled']],
  ['queued', [null, 'started']],
  ['ignored', [null, 'ignored']],
  ['deleting', [null, 'ignored']],
  ['not found', [null, 'started']],
]);

/** The tool calls an older report dead. */
const FRESH_MS = 30_000;

export interface HaStatusText {
  /** Null where the text lacks that line. */
  readonly isQuorate: boolean | null;
  /** Only a node without quorum prints its name. */
  readonly ownName: string | null;
  /** The nodes that have just written to /etc/pve, which needs quorum. */
  readonly writers: readonly string[];
  /** The nodes whose LRM keeps the watchdog open. */
  readonly armed: readonly string[];
  /** The time of the newest report, as printed. */
  readonly date: string | null;
  readonly ha: Pick<ProxmoxHa, 'lrms' | 'requested'> & { readonly manager: NonNullable<ProxmoxHa['manager']> };
}

/** `isWhole`: no line was left out. */
export function readHaStatusText(text: string, isWhole: boolean): HaStatusText {
  const reports = [...text.matchAll(/^(master|lrm) (\S+) \(([^,)\n]*)([^)\n]*)/gm)].map(
    ([, type, node = '', status = '', rest = '']) => {
      const date = /\w{3} \w{3} +\d+ [\d:]+ \d{4}/.exec(rest)?.[0] ?? null;
      return { type, node, status, date, atMs: Date.parse(`${date} UTC`) || 0 };
    },
  );
  const master = reports.find(({ type }) => type === 'master');
  const lrms = reports.filter(({ type }) => type === 'lrm');
  const newest = reports.toSorted((a, b) => b.atMs - a.atMs)[0];
  const isOverdue = ({ status }: { status: string }): boolean => status.startsWith('old timestamp');
  // The modes "maintenance" and "disarm" are printed for an old report too.
  const isFresh = ({ atMs, status, type }: (typeof reports)[number]): boolean =>
    type === 'master'
      ? status === 'active'
      : /^(?:active|idle|\w+_agent_lock)$/.test(status) ||
        (status.endsWith(' mode') && master?.status === 'active' && master.atMs - atMs <= FRESH_MS);
  const lines = [...text.matchAll(/^service ((?:vm|ct):\d+) \(([^\s,]+), ([a-z_ ]*[a-z])/gm)];
  const services = [...new Map(lines.map((line) => [line[1], line])).values()].map(
    ([, sid = '', node = '', word = '']) => {
      // A disarmed manager prints "ignore" in place of each state.
      const [state, requested] = STATES.get(word) ?? [word === 'ignore' ? 'started' : word, 'started'];
      return { sid, node: node === '---' ? '' : node, state, requested, isRunning: word === 'started' };
    },
  );
  const [, disarm = null, mode] = /\b(disarm(?:ing|ed)), resource mode: (\w+)/.exec(text) ?? [];
  const ownName = /^quorum No quorum on node '([^']+)'/m.exec(text)?.[1] ?? null;
  // The manager is idle only without any resource.
  const hasAll = master?.status === 'idle' || (isWhole && (services.length > 0 || reports.length === 0));
  return {
    isQuorate: /^quorum OK/m.test(text) || (ownName === null ? null : false),
    ownName,
    writers: reports.filter(isFresh).map(({ node }) => node),
    armed: lrms.flatMap(({ node, status }) => (status === 'active' ? node : [])),
    date: newest?.date ?? null,
    ha: {
      requested: Object.fromEntries(services.map(({ requested, sid }) => [sid, requested])),
      lrms: Object.fromEntries(
        lrms.map((lrm) => [
          lrm.node,
          {
            mode: /^(\w+) mode$/.exec(lrm.status)?.[1] ?? 'active',
            timestamp: 0,
            ...(isOverdue(lrm) && { isOverdue: true }),
          },
        ]),
      ),
      manager: {
        disarm: disarm === 'disarmed' || disarm === 'disarming' ? disarm : null,
        ...(mode === 'ignore' && { isIgnoring: true }),
        ...(master && { master: master.node }),
        ...(master && isOverdue(master) && { isOverdue: true }),
        ...(!hasAll && { mayLackServices: true }),
        maintained: lrms.flatMap(({ node, status }) => (status === 'maintenance mode' ? node : [])),
        services: services.flatMap(({ isRunning, node, sid, state }) =>
          state === null ? [] : { sid, node, state, isRunning },
        ),
      },
    },
  };
}

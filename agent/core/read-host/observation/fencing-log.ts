/** Reads Pacemaker's fencings from the journal, which keeps them when the fencing history is cleaned up or all nodes stop. Pure. */
import type { ReportedFencing } from '../../health/observation/pacemaker-facts.ts';
import { RECENT_DAYS } from '../../health/past-events.ts';
import { PACEMAKER } from '../../incidents/signs/pacemaker.ts';
import { firstSign } from '../../incidents/signs/sign.ts';
import { NO_FILE } from '../../tool-output/sections.ts';

/** The fencer of every member logs this result once for each fencing. Pacemaker 1 calls the fencer stonith-ng. */
export const FENCING_LOG_SHELL = `[ -d /run/systemd/system ] && command -v crm_mon >/dev/null || exit ${NO_FILE}
journalctl -q --since=-${RECENT_DAYS}d -o short-unix -t pacemaker-fenced -t stonith-ng 2>/dev/null |
  grep -aE 'Operation .?(reboot|off).? (targeting|of) .*: OK' | tail -n 200 | cut -c 1-240`;

/** A node that an administrator has confirmed as off does not count. */
export const readFencingLog = (text: string): ReportedFencing[] =>
  [...text.matchAll(/^(\d+\.\d+) \S+ \S+: (.*)$/gm)].flatMap(([, seconds, output = '']) => {
    const sign = firstSign(PACEMAKER, output);
    if (sign?.kind !== 'fence' || sign.state !== 'done' || typeof sign.peer !== 'string') return [];
    const executor = / (?:by|on) ([\w.-]+) for /.exec(output)?.[1];
    return {
      node: sign.peer,
      atMs: Math.round(Number(seconds) * 1000),
      ...(executor !== undefined && { executor }),
      ...(sign.client !== undefined && { isRequested: true as const }),
    };
  });

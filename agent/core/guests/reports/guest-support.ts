/** The file in which the guest service of our agent says whether its node could start each HA guest. Pure. */
import * as z from 'zod/mini';
import { GUEST_NEEDS, type GuestSupport } from '../../health/observation/node-needs.ts';
import { ifExists } from '../../tool-output/sections.ts';

/** It is in the agent's folder below /run, so it does not outlive a boot. */
export const GUEST_SUPPORT_NAME = 'guest-support.json';
export const GUEST_SUPPORT_FILE = `/run/ringmaster/${GUEST_SUPPORT_NAME}`;

/** The service checks at least every 80 s, and a storage whose server is dead adds up to a minute. */
const MAX_AGE_S = 150;

const report = z.object({
  /** The uptime of the node at the end of the check. Unlike the clock, it is never set. */
  uptimeS: z.number(),
  guests: z.record(
    z.string(),
    z.object({ lack: z.nullable(z.object({ kind: z.enum(GUEST_NEEDS), reason: z.string() })), memory: z.number() }),
  ),
});

export const formatGuestSupport = (guests: GuestSupport, uptimeS: number): string =>
  `${JSON.stringify({ uptimeS, guests })}\n`;

export const GUEST_SUPPORT_SHELL = ifExists(GUEST_SUPPORT_FILE, 'cat /proc/uptime "$file"');

/** Throws when the service has stopped renewing the file. */
export function readGuestSupport(text: string): GuestSupport {
  const [uptime = '', json = ''] = text.split('\n');
  const { guests, uptimeS } = report.parse(JSON.parse(json));
  if (!(Number.parseFloat(uptime) - uptimeS <= MAX_AGE_S))
    throw new Error('the guest service has not checked the guests for minutes');
  return guests;
}

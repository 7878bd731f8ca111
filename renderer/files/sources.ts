/** The hosts whose files the page can show. Pure. */
import type { HostView } from '../../electron/host/api.ts';

/** Is the host connected, and does its /etc/pve work? */
export function servesFiles(host: HostView): boolean {
  if (host.connection.kind !== 'connected') return false;
  if (host.filesOverSsh === true) return host.report?.trouble?.part !== 'files';
  return host.agent.kind === 'running' && (host.report?.fileSystem ?? null) !== null;
}

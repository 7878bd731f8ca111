/** Looks at the services of systemd in a root, and enables them as systemctl(1) would. */
import { failuresOf, type RootFiles } from './root-files.ts';

const unitOf = (files: RootFiles, service: string): string | undefined =>
  ['/usr/lib', '/lib'].map((folder) => `${folder}/systemd/system/${service}.service`).find((path) => files.has(path));

const wishFor = (service: string): string => `/etc/systemd/system/multi-user.target.wants/${service}.service`;

/** A masked service counts as missing: it cannot start. */
export const hasService = (files: RootFiles, service: string): boolean =>
  unitOf(files, service) !== undefined && files.linkAt(`/etc/systemd/system/${service}.service`) !== '/dev/null';

export const isEnabled = (files: RootFiles, service: string): boolean =>
  hasService(files, service) && files.linkAt(wishFor(service)) !== null;

/** Does nothing for a service that is missing. */
export function enableService(files: RootFiles, service: string): string[] {
  const unit = unitOf(files, service);
  if (unit === undefined || !hasService(files, service) || isEnabled(files, service)) return [];
  return failuresOf(files.link(wishFor(service), unit));
}

/** Format 1 of hosts.json had only the hosts. */
import * as z from 'zod';
import { EMPTY, HOSTS, hostsFile } from '../settings.ts';
import { decodeJson } from '../stores/formats.ts';
import { examineStore, updateStore } from '../stores/store.ts';

const format1 = z
  .object({ version: z.literal(1), hosts: hostsFile.shape.hosts })
  .transform(({ hosts }) => ({ version: 2, ...EMPTY, hosts }));

const decodeFormat1 = decodeJson(format1);

/** Reads both formats, because another app may migrate the file first. */
export const ANY_HOSTS: typeof HOSTS = {
  ...HOSTS,
  decode: (text) => (decodeFormat1(text).value === null ? HOSTS.decode(text) : decodeFormat1(text)),
};

export function migrateHosts(directory: string): undefined {
  if (examineStore(directory, { ...HOSTS, decode: decodeFormat1 }).value === null) return;
  updateStore(directory, ANY_HOSTS, ({ value }) => value);
}

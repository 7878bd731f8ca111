/**
 * Acts as a second app with the same settings: adds hosts one by one, named after its first argument. The second argument is
 * their number.
 */
import { EMPTY, type Saved, saveSettings } from '../../../electron/host/settings.ts';

const [directory = '', name = '', count = '0'] = process.argv.slice(2);
let known: Saved = EMPTY;
for (let index = 0; index < Number(count); index += 1) {
  const host = { name: `${name}${index}`, address: '192.0.2.1', port: 22, user: 'root', identityFile: null };
  const next = { ...known, hosts: [...known.hosts, { id: host.name, host }] };
  saveSettings(directory, next, known);
  known = next;
  if (index === 0) process.stdout.write('begun\n');
}

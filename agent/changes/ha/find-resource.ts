/** Finds the resource of Pacemaker that a person names, whichever tool made it. Pure. */
import {
  guestOf,
  isDevice,
  nameOfResource,
  type Configuration,
  type Primitive,
} from '../../core/pacemaker/configuration.ts';
import { err, ok, type Result } from '../../core/result.ts';
import { readName } from './names.ts';

/** `text`: 100, vm:100, ct:101, service:nginx, or the id of the resource in Pacemaker. */
export function findResource({ primitives }: Configuration, text: string): Result<Primitive, string> {
  const resources = primitives.filter((one) => !isDevice(one));
  const name = readName(text);
  const found = resources.find((one) => {
    if (one.id === text || nameOfResource(one) === text) return true;
    if (!name.ok) return false;
    if (name.value.kind === 'service') return one.agent === `systemd:${name.value.unit}`;
    const guest = guestOf(one);
    return guest?.vmid === name.value.vmid && (name.value.type === null || name.value.type === guest.kind);
  });
  if (found !== undefined) return ok(found);
  const all = resources.map(nameOfResource).join(', ');
  return err(`Pacemaker does not manage ${text}${all === '' ? '' : `: it has ${all}`}`);
}

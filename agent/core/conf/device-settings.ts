/** Adds a QDevice with more settings than its host. */
import { deviceOf, withDevice } from './device.ts';
import { setValue } from './edits.ts';
import { copyDeviceSettings } from './membership-edits.ts';

export interface NewDevice {
  /** Name or address at which every node reaches the QDevice. */
  readonly host: string;
  readonly port?: number | undefined;
  /** A corosync.conf whose other settings of the QDevice are copied. */
  readonly drawn?: string | undefined;
}

export function withNewDevice(text: string, { drawn = '', host, port }: NewDevice): string {
  const added = copyDeviceSettings(drawn, withDevice(text, host));
  return port === undefined || port === deviceOf(added)?.port
    ? added
    : setValue(added, 'quorum.device.net', 'port', String(port));
}

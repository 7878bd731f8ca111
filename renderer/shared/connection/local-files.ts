/** Calls for files of this computer. The desktop shell serves them all, and `npm start` serves the file of its command line. */
import { createBirpc } from 'birpc';
import { shallowRef } from 'vue';
import type { LocalFilesApi, LocalFilesEvents, LocalFilesPrefix } from '../../../electron/host/api.ts';
import type { Transport } from './transport.ts';

const PREFIX: LocalFilesPrefix = 'files:';

export const isDesktop = window.ringmaster !== undefined;
/** In a browser, a program that serves these calls answers the bare prefix. The service on a management host ignores it. */
export const servesLocalFiles = shallowRef(false);

const listeners: LocalFilesEvents = {
  run: () => undefined,
  open: () => undefined,
  recentChanged: () => undefined,
  settle: async () => false,
};
let current: Transport | null = null;
let receive: (message: string) => void = () => undefined;

const rpc = createBirpc<LocalFilesApi, LocalFilesEvents>(listeners, {
  post: (message: string) => {
    if (current === null) throw new Error('Ringmaster is not connected to its back end.');
    current.post(PREFIX + message);
  },
  on: (handler: (message: string) => void) => (receive = handler),
  serialize: (data: unknown) => JSON.stringify(data),
  deserialize: (message: string): unknown => JSON.parse(message),
  timeout: -1,
});
export const localFiles: LocalFilesApi = rpc;

/** Call this before the page connects. */
export const onLocalFileEvents = (events: LocalFilesEvents): void => void Object.assign(listeners, events);

/** Takes the messages for local files out of a new connection, and returns the rest. */
export function shareTransport(transport: Transport): Transport {
  current = transport;
  if (isDesktop) servesLocalFiles.value = true;
  return {
    ...transport,
    on: (forward) => {
      transport.on((frame) => {
        if (!frame.startsWith(PREFIX)) return forward(frame);
        servesLocalFiles.value = true;
        receive(frame.slice(PREFIX.length));
      });
      transport.post(PREFIX);
    },
  };
}

export function dropTransport(): void {
  current = null;
  servesLocalFiles.value = false;
  void rpc.$rejectPendingCalls(({ reject }) => reject(new Error('The connection to Ringmaster was lost.')));
}

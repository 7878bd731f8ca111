/** Opens and saves captures. */
import { Camera } from '@lucide/vue';
import { ref } from 'vue';
import type { NamedText } from '../../../agent/core/intake/reports.ts';
import type { CaptureFile, ClusterView } from '../../../electron/host/api.ts';
import { backend } from '../../shared/connection/backend.ts';
import { captureOf } from '../../shared/routing/address.ts';
import { goTo } from '../../shared/routing/route.ts';
import { useDialogs } from '../../shared/stores/dialogs.ts';
import { useToasts } from '../../shared/stores/toasts.ts';
import type { MenuEntry } from '../../shared/ui/Menu.vue';
import { saveFile } from '../../shared/ui/save-file.ts';
import { afterDiscarding } from '../../shared/stores/unsaved-dialog.ts';

/** A message to the back end has at most 4 MiB. */
const MAX_SENT_LENGTH = 4_000_000;

export const SAMPLES = {
  proxmox: { text: 'Proxmox VE', load: () => import('./samples/proxmox.capture?raw') },
  pacemaker: { text: 'Pacemaker', load: () => import('./samples/pacemaker.capture?raw') },
} as const;

export const isOpening = ref(false);

async function compress({ name, text }: NamedText): Promise<CaptureFile & { readonly gzip: string }> {
  const packed = await new Response(new Blob([text]).stream().pipeThrough(new CompressionStream('gzip'))).arrayBuffer();
  return { name, gzip: new Uint8Array(packed).toBase64() };
}

/** Resolves to the id of the cluster. `addTo`: the id of a partial capture. Rejects with an Error for the user. */
export async function sendCapture(texts: readonly NamedText[], addTo?: string): Promise<string> {
  const packed = await Promise.all(texts.map(compress));
  if (packed.reduce((sum, { gzip }) => sum + gzip.length, 0) > MAX_SENT_LENGTH)
    throw new Error('The files are too large to open at once. Open them one after the other.');
  const opening = addTo === undefined ? backend.openCapture(packed) : backend.openCapture(packed, addTo);
  return (await opening).clusterId;
}

export function showCapture(clusterId: string): void {
  afterDiscarding(() => {
    useDialogs().close();
    goTo({ screen: 'topology', rest: '', cluster: clusterId });
  });
}

export async function openSample(name: keyof typeof SAMPLES): Promise<void> {
  isOpening.value = true;
  await useToasts().attempt('Could not open the capture', async () =>
    showCapture(await sendCapture([{ name: `${name}.capture`, text: (await SAMPLES[name].load()).default }])),
  );
  isOpening.value = false;
}

async function saveCapture({ id, name }: ClusterView): Promise<void> {
  const toasts = useToasts();
  const key = `capture ${id}`;
  toasts.show('warn', `Capturing ${name}`, 'The capture script is running on all nodes.', key);
  await toasts.attempt('Could not save the capture', async () => {
    const { fileName, text } = await backend.saveCapture(id);
    saveFile(fileName, new Blob([text], { type: 'text/plain' }));
  });
  toasts.withdraw(key);
}

/** Only a live cluster can be captured. */
export const listCaptureEntries = (cluster: ClusterView): MenuEntry[] =>
  cluster.simulated === true || captureOf(cluster.id) !== null
    ? []
    : [{ kind: 'item', text: 'Save as capture', icon: Camera, run: () => void saveCapture(cluster) }];

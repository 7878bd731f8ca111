/** Opens and saves captures. */
import { Camera } from '@lucide/vue';
import { ref } from 'vue';
import { CAPTURE_TOO_LARGE, looksLikeCapture, MAX_CAPTURE_BYTES } from '../../agent/core/intake/capture-format.ts';
import { decodeText } from '../../agent/core/text-encoding.ts';
import type { CaptureFile, ClusterView } from '../../electron/host/api.ts';
import { backend } from '../connection/backend.ts';
import { base64Of } from '../connection/decode.ts';
import { captureOf } from '../routing/address.ts';
import { goTo } from '../routing/route.ts';
import { useDialogs } from '../stores/dialogs.ts';
import { useToasts } from '../stores/toasts.ts';
import type { MenuEntry } from '../ui/Menu.vue';
import { saveFile } from '../ui/save-file.ts';
import { afterDiscarding } from '../stores/unsaved-dialog.ts';

/** A message to the back end has at most 4 MiB. */
const MAX_SENT_LENGTH = 4_000_000;
const HEADER_WITHIN_BYTES = 8192;

export const SAMPLES = {
  proxmox: { text: 'Proxmox VE', load: () => import('./samples/proxmox.capture?raw') },
  pacemaker: { text: 'Pacemaker', load: () => import('./samples/pacemaker.capture?raw') },
} as const;

export const isOpening = ref(false);

export const isCapture = async (file: File): Promise<boolean> =>
  looksLikeCapture(
    await file
      .slice(0, HEADER_WITHIN_BYTES)
      .arrayBuffer()
      .then((start) => decodeText(new Uint8Array(start)))
      .catch(() => ''),
  );

async function compress(file: File): Promise<CaptureFile & { readonly gzip: string }> {
  const packed = await new Response(file.stream().pipeThrough(new CompressionStream('gzip'))).arrayBuffer();
  return { name: file.name, gzip: base64Of(new Uint8Array(packed)) };
}

async function open(listFiles: () => Promise<readonly File[]>): Promise<void> {
  isOpening.value = true;
  await useToasts().attempt('Could not open the capture', async () => {
    const files = await listFiles();
    if (files.reduce((sum, { size }) => sum + size, 0) > MAX_CAPTURE_BYTES) throw new Error(CAPTURE_TOO_LARGE);
    const packed = await Promise.all(files.map(compress));
    if (packed.reduce((sum, { gzip }) => sum + gzip.length, 0) > MAX_SENT_LENGTH)
      throw new Error('The files are too large to open at once. Open them one after the other.');
    const { clusterId } = await backend.openCapture(packed);
    afterDiscarding(() => {
      useDialogs().close();
      goTo({ screen: 'topology', rest: '', cluster: clusterId });
    });
  });
  isOpening.value = false;
}

export const openCaptureFiles = (files: readonly File[]): Promise<void> => open(async () => files);

export const openSample = (name: keyof typeof SAMPLES): Promise<void> =>
  open(async () => [new File([(await SAMPLES[name].load()).default], `${name}.capture`)]);

export function chooseCaptureFiles(): void {
  const input = Object.assign(document.createElement('input'), { type: 'file', multiple: true });
  input.addEventListener('change', () => void openCaptureFiles([...(input.files ?? [])]));
  input.click();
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

/** Downloads an image into a storage of this node: from a URL, or one of the usual images by its name. */
import { DATACENTER_FILE, datacenterValue } from '../../core/conf/datacenter.ts';
import { quoted } from '../../core/guests/conf/lines.ts';
import { contentOf, usableStorage } from '../../core/guests/conf/storage-conf.ts';
import { storagesOf } from '../../guests/guest-files.ts';
import { activate } from '../../guests/storages/storage.ts';
import { formatOfFile } from '../../guests/storages/content.ts';
import type { Node } from '../../node/node.ts';
import { readOrNull } from '../../node/tree/tree-files.ts';
import type { Watcher } from '../../core/procedure.ts';
import { quoteAll } from '../../core/shell-word.ts';
import { oneStepTask } from './one-step-task.ts';
import { refuseWithoutRoot } from '../../guests/needs/prepare-node.ts';
import { ALGORITHMS, downloadFile, type Checksum, type Downloaded, type WantedFile } from './download-file.ts';
import { httpText, shownUrl, webUrl, type HttpSettings } from './http-get.ts';
import { filenameOf, locateImage, USUAL_IMAGES } from './usual-images.ts';

interface Wish {
  /** The storage. */
  readonly id: string;
  readonly filename?: string | undefined;
  readonly verifiesCertificates?: boolean | undefined;
}

export type DownloadRequest = Wish &
  (
    | { readonly kind: 'download'; readonly name: string; readonly mirror?: string | undefined }
    | {
        readonly kind: 'download-url';
        readonly url: string;
        readonly content: WantedFile['content'];
        readonly checksum: Checksum | null;
      }
  );

const SILENCE_MS = 60_000;
const ENDINGS = { import: '.qcow2, .raw, .vmdk or .img', iso: '.iso or .img', vztmpl: '.tar.zst, .tar.xz or .tar.gz' };

interface Source extends Pick<WantedFile, 'content' | 'filename'> {
  /** The words of the command after the storage. */
  readonly words: readonly string[];
  locate(settings: HttpSettings): Promise<Pick<WantedFile, 'url' | 'checksum'>>;
}

/** Rejects with a sentence. */
export async function downloadImage(
  self: Node,
  request: DownloadRequest,
  by: string | undefined,
  watcher: Watcher,
): Promise<Downloaded> {
  const { id, kind, verifiesCertificates = true } = request;
  const { content, filename, locate, words } = sourceFor(request);
  if (!/^\w[\w.+=-]{0,254}$/.test(filename))
    throw new Error(`filename: ${quoted(filename)} may contain only letters, digits and -_.+=`);
  if (formatOfFile({ content, name: filename }) === null || /\.ov[af]$/i.test(filename))
    throw new Error(`filename: wrong file extension: content type ${content} requires ${ENDINGS[content]}`);
  const task = { kind: 'download-image', title: `Download ${filename} to ${id}`, by };
  const command = quoteAll(['pvesm', kind, id, ...words, '--filename', filename]);
  return oneStepTask(self, task, command, watcher, async (say) => {
    refuseWithoutRoot(self);
    const storage = usableStorage(await storagesOf(self.tree), id, self.hostname);
    if (!storage.ok) throw new Error(storage.error);
    const taken = contentOf(storage.value);
    if (!taken.includes(content))
      throw new Error(
        `storage '${id}' is not configured for content-type '${content}': ` +
          `to change that, run "pvesm set ${id} --content ${[...taken, content].join(',')}"`,
      );
    await activate(storage.value);
    const proxy = proxyIn((await readOrNull(self.tree, DATACENTER_FILE)) ?? '');
    const settings = { proxy, verifiesCertificates, signal: watcher.signal, silenceMs: SILENCE_MS };
    const done = await downloadFile(storage.value, { content, filename, ...(await locate(settings)) }, settings, say);
    say(`the volume is ${done.volid}`);
    return done;
  });
}

function sourceFor(request: DownloadRequest): Source {
  if (request.kind === 'download') {
    const image = USUAL_IMAGES.find(({ name }) => name === request.name);
    if (image === undefined) throw new Error(`no such image ${quoted(request.name)}: run "pvesm available" for a list`);
    const mirror = request.mirror === undefined ? null : webUrl(request.mirror);
    return {
      content: image.content,
      filename: request.filename ?? filenameOf(image),
      words: [image.name, ...(mirror === null ? [] : ['--mirror', shownUrl(mirror)])],
      locate: (settings) => locateImage(image, mirror, (url) => httpText(url, settings)),
    };
  }
  const { content } = request;
  const url = webUrl(request.url);
  const checksum = request.checksum === null ? null : checked(request.checksum);
  const sumWords = checksum === null ? [] : ['--checksum', checksum.sum, '--checksum-algorithm', checksum.algorithm];
  return {
    content,
    filename: request.filename ?? url.pathname.split('/').at(-1) ?? '',
    words: ['--url', shownUrl(url), '--content', content, ...sumWords],
    locate: async () => ({ url, checksum }),
  };
}

function checked({ algorithm, sum }: Checksum): Checksum {
  const digits = sum.trim().toLowerCase();
  if (/^[0-9a-f]+$/.test(digits) && digits.length === ALGORITHMS[algorithm]) return { algorithm, sum: digits };
  throw new Error(`checksum: a ${algorithm} checksum must have ${ALGORITHMS[algorithm]} hexadecimal digits`);
}

/** datacenter.cfg(5): "http_proxy: http://username:password@host:port/". */
function proxyIn(text: string): string | null {
  const [proxy = null] = /^\S+/.exec(datacenterValue(text, 'http_proxy') ?? '') ?? [];
  if (proxy === null || (/^https?:\/\//.test(proxy) && URL.canParse(proxy))) return proxy;
  throw new Error('http_proxy in datacenter.cfg is not of the form http://host:port');
}

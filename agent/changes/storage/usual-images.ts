/** The usual cloud images and container templates. Their publishers replace them often, so each download reads the checksum anew. */
import type { AvailableImage } from '../../core/guests/storages/schemas.ts';
import { ALGORITHMS, type Checksum, type WantedFile } from './download-file.ts';
import { shownUrl, webUrl } from './http-get.ts';

interface CloudImage extends AvailableImage {
  readonly content: 'import';
  readonly url: string;
  /** The list of checksums beside it. */
  readonly sums: string;
}

interface Template extends AvailableImage {
  readonly content: 'vztmpl';
  /** The distribution and its release, as the index has them. */
  readonly release: string;
}

export type UsualImage = CloudImage | Template;

const cloud = (name: string, title: string, url: string, sums: string): CloudImage => ({
  name,
  url,
  sums,
  title: `${title}, cloud image`,
  content: 'import',
});
const template = (name: string, title: string, release: string): Template => ({
  release,
  name: `${name}-container`,
  title: `${title}, container template`,
  content: 'vztmpl',
});
const debian = (number: number, word: string): CloudImage =>
  cloud(
    `debian-${number}`,
    `Debian ${number}`,
    `https://cloud.debian.org/images/cloud/${word}/latest/debian-${number}-genericcloud-amd64.qcow2`,
    'SHA512SUMS',
  );
const ubuntu = (number: string, word: string): CloudImage =>
  cloud(
    `ubuntu-${number}`,
    `Ubuntu ${number} LTS`,
    `https://cloud-images.ubuntu.com/releases/${word}/release/ubuntu-${number}-server-cloudimg-amd64.img`,
    'SHA256SUMS',
  );
const ALMA = 'https://repo.almalinux.org/almalinux/9/cloud/x86_64/images/AlmaLinux-9-GenericCloud-latest.x86_64.qcow2';
const ROCKY = 'Rocky-9-GenericCloud-Base.latest.x86_64.qcow2';

export const USUAL_IMAGES: readonly UsualImage[] = [
  debian(13, 'trixie'),
  debian(12, 'bookworm'),
  ubuntu('24.04', 'noble'),
  ubuntu('22.04', 'jammy'),
  cloud('almalinux-9', 'AlmaLinux 9', ALMA, 'CHECKSUM'),
  cloud(
    'rocky-9',
    'Rocky Linux 9',
    `https://dl.rockylinux.org/pub/rocky/9/images/x86_64/${ROCKY}`,
    `${ROCKY}.CHECKSUM`,
  ),
  template('debian-13', 'Debian 13', 'debian;trixie'),
  template('debian-12', 'Debian 12', 'debian;bookworm'),
  template('ubuntu-24.04', 'Ubuntu 24.04 LTS', 'ubuntu;noble'),
  template('rocky-9', 'Rocky Linux 9', 'rockylinux;9'),
];

/** The index that lxc's own script lxc-download reads. A line is DISTRIBUTION;RELEASE;ARCHITECTURE;VARIANT;BUILD;FOLDER. */
const TEMPLATE_INDEX = 'https://images.linuxcontainers.org/meta/1.0/index-system';

/** Ubuntu's .img is a qcow2 image too. */
export const filenameOf = ({ content, name }: UsualImage): string =>
  `${name}.${content === 'import' ? 'qcow2' : 'tar.xz'}`;

export const sourceOf = (image: UsualImage): string => (image.content === 'import' ? image.url : TEMPLATE_INDEX);

/** Asks the publisher where the image is now, and for its checksum. `mirror` stands for the publisher's scheme and host. */
export async function locateImage(
  image: UsualImage,
  mirror: URL | null,
  read: (url: URL) => Promise<string>,
): Promise<Pick<WantedFile, 'url' | 'checksum'>> {
  const source = new URL(sourceOf(image));
  const at = (path: string): URL => webUrl(`${(mirror?.href ?? source.origin).replace(/\/+$/, '')}${path}`);
  let url = at(source.pathname);
  if (image.content === 'vztmpl') {
    const begin = `${image.release};${process.arch === 'arm64' ? 'arm64' : 'amd64'};default;`;
    const builds = (await read(url)).split(/\r?\n/).filter((line) => line.startsWith(begin));
    const folder = builds.sort().at(-1)?.split(';')[5];
    if (folder?.startsWith('/') !== true) throw new Error(`${shownUrl(url)} no longer lists ${image.title}`);
    url = at(`${folder.replace(/\/$/, '')}/rootfs.tar.xz`);
  }
  const list = new URL(image.content === 'import' ? image.sums : 'SHA256SUMS', url);
  const name = url.pathname.split('/').at(-1) ?? '';
  const checksum = checksumIn(await read(list), name);
  if (checksum === null) throw new Error(`${shownUrl(list)} has no checksum for ${name}`);
  return { url, checksum };
}

/** Reads both forms of sha256sum(1): "SUM  NAME", with a star for binary files, and "SHA256 (NAME) = SUM". */
function checksumIn(list: string, name: string): Checksum | null {
  for (const line of list.split('\n').map((one) => one.trim())) {
    const { file, sum = '' } =
      (/^(?<sum>[0-9a-f]+) +\*?(?<file>.+)$/i.exec(line) ?? /^\w+ \((?<file>.+)\) = (?<sum>[0-9a-f]+)$/i.exec(line))
        ?.groups ?? {};
    const algorithm = (['sha256', 'sha512'] as const).find((one) => ALGORITHMS[one] === sum.length);
    if (file === name && algorithm !== undefined) return { algorithm, sum: sum.toLowerCase() };
  }
  return null;
}

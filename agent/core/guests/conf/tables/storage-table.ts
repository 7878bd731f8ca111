/** The options of the storages `dir` and `nfs` in storage.cfg, with the names of Proxmox VE (pvesm(1)). */
import { readRetention } from '../retention.ts';
import { absolutePath, either, matching, oneOf, onOff, whole, type Check } from './checks.ts';
import { carriedOut, kept, named, OFF_ANYWAY, ON_ANYWAY, SWITCH, type Table } from './table.ts';

export const retention: Check = (value) =>
  readRetention(value).ok ? null : 'is not of the form keep-last=3,keep-daily=7';

/** The folder of each kind of content below the path of a storage, unless `content-dirs` names another. */
export const CONTENT_FOLDERS = {
  images: 'images',
  iso: 'template/iso',
  vztmpl: 'template/cache',
  backup: 'dump',
  snippets: 'snippets',
  import: 'import',
} as const;

const folder = { check: matching(/^(?!.*\.\.)[\w./-]*\w[\w./-]*$/, 'a subdirectory of the storage') };

export const STORAGE_TABLE: Table = {
  path: carriedOut('directory (default for nfs: /mnt/pve/ID)', { check: absolutePath }),
  content: carriedOut('allowed content types: images, rootdir, iso, vztmpl, backup, snippets, import (default: all)'),
  'content-dirs': carriedOut('override the subdirectories, such as backup=pve-dumps,iso=isos', {
    parts: Object.fromEntries(
      Object.keys(CONTENT_FOLDERS).map((name) => [name, carriedOut(`subdirectory for ${name}`, folder)]),
    ),
  }),
  is_mountpoint: carriedOut('1 or a path: treat the storage as offline unless a file system is mounted there', {
    check: either('0, 1 or an absolute path', onOff, absolutePath),
  }),
  nodes: carriedOut('nodes on which the storage is available'),
  shared: carriedOut('mark the storage as having the same contents on all nodes', SWITCH),
  disable: carriedOut('disable the storage', SWITCH),
  format: carriedOut('default format for new VM disks', { check: oneOf('raw', 'qcow2', 'vmdk', 'subvol') }),
  'prune-backups': carriedOut('backup retention, such as keep-last=3,keep-daily=7', { check: retention }),
  maxfiles: carriedOut('same as keep-last; 0 keeps all backups', { check: whole(0, 100_000) }),
  'create-base-path': carriedOut(
    'if set to 0, the storage is treated as offline when its directory is missing',
    SWITCH,
  ),
  mkdir: carriedOut('legacy alias for create-base-path', SWITCH),
  server: carriedOut('NFS server'),
  export: carriedOut('NFS export path'),
  options: carriedOut('NFS mount options; see mount.nfs(8)'),
  comment: kept('description or notes'),
  'create-subdirs': named('0 skips the creation of subdirectories', ON_ANYWAY),
  'max-protected-backups': named('maximum number of protected backups', { anyway: ['-1'] }),
  preallocation: named('preallocation for new disks', { anyway: ['0'] }),
  bwlimit: named('bandwidth limits'),
  'snapshot-as-volume-chain': named('snapshot storage method', OFF_ANYWAY),
};

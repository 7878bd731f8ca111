/** Other projects' pages about clusters. Our manual links to them, and the desktop shell opens these addresses and no others. */

export const MANUAL = {
  corosyncConf: {
    title: 'corosync.conf(5)',
    url: 'https://manpages.debian.org/stable/corosync/corosync.conf.5.en.html',
  },
  votequorum: {
    title: 'votequorum(5)',
    url: 'https://manpages.debian.org/stable/corosync/votequorum.5.en.html',
  },
  pvecm: {
    title: 'pvecm(1)',
    url: 'https://pve.proxmox.com/pve-docs/pvecm.1.html',
  },
  clusterManager: {
    title: 'Proxmox VE: Cluster Manager',
    url: 'https://pve.proxmox.com/pve-docs/chapter-pvecm.html',
  },
  clusterFiles: {
    title: 'Proxmox VE: Cluster File System',
    url: 'https://pve.proxmox.com/pve-docs/chapter-pmxcfs.html',
  },
  firewall: {
    title: 'Proxmox VE: Firewall',
    url: 'https://pve.proxmox.com/pve-docs/chapter-pve-firewall.html',
  },
} as const;

export const isManualPage = (url: string): boolean => Object.values(MANUAL).some((page) => page.url === url);

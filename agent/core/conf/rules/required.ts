/** Rules for the keys that `totem` needs. Corosync, pmxcfs and our agent each need different ones. */
import { setValue } from '../edits.ts';
import { model } from '../model.ts';
import { entryAt, lineRange, nameRange, valueRange } from '../syntax.ts';
import { editing, replacing, type Report, type Subject } from './report.ts';

export function checkRequired({ document, dialect, hasTree, proxmox }: Subject, report: Report): void {
  const totem = document.root.sections.find((section) => section.name === 'totem');
  if (totem === undefined) {
    report.error({
      rule: 'totem-missing',
      at: lineRange(document, 1),
      message: 'The totem section is missing.',
      why: 'Corosync rejects a file without totem.version.',
    });
    return;
  }
  const at = nameRange(totem);
  const version = entryAt(document, 'totem', 'version');
  const insert = (name: string, value: string) =>
    editing(`Add "${name}: ${value}"`, document, (text) => setValue(text, 'totem', name, value));
  if (version === null || Number(version.value) !== 2) {
    report.error({
      rule: 'totem-version',
      at: version === null ? at : valueRange(version),
      message: version === null ? 'totem needs "version: 2".' : `totem.version must be 2, not "${version.value}".`,
      why: 'Corosync does not start without "version: 2".',
      fix: version === null ? insert('version', '2') : replacing('Change to 2', valueRange(version), '2'),
    });
  }
  if (entryAt(document, 'totem', 'config_version') === null) {
    const finding = {
      rule: 'config-version-missing',
      at,
      message: 'config_version is missing.',
      fix: insert('config_version', '1'),
    };
    if (proxmox)
      report.error({
        ...finding,
        why: 'pmxcfs does not install the file on the nodes, and pvecm cannot add or remove nodes.',
        rejectedBy: 'Proxmox VE',
      });
    else if (hasTree)
      report.warn({ ...finding, why: '/etc/pve accepts a new file only with a higher config_version.' });
    else
      report.info({
        ...finding,
        message: 'config_version is not set.',
        why: 'This is normal for clusters managed with pcs or crmsh. If config_version is set, Corosync prevents a node with an outdated file from joining.',
      });
  }
  if (entryAt(document, 'totem', 'cluster_name') !== null) return;
  const finding = { rule: 'cluster-name-missing', at, message: 'cluster_name is missing.' };
  if (dialect === 'bundled') report.error({ ...finding, why: 'The bundled engine rejects the file.' });
  // qdevice.ts reports it for a QDevice.
  else if (model(document).quorum.device !== null) return;
  else if (proxmox)
    report.error({
      ...finding,
      why: 'pmxcfs cannot load the node list without a cluster name.',
      rejectedBy: 'Proxmox VE',
    });
  else
    (hasTree ? report.warn : report.info)({
      ...finding,
      why: 'A QDevice, DLM and GFS2 identify the cluster by its name.',
    });
}

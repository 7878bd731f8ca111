/** Debian's Ceph on the nodes of a lab. Its programs, data and daemons stay in the nodes' own folders and namespaces. */
import { execFileSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { RootShell } from '../../../agent/core/ceph/script.ts';
import type { LabStatus } from '../../../electron/lab/lab.ts';
import { labPaths } from '../../../electron/lab/state.ts';
import type { LabNodes } from '../lab-nodes.ts';

const PROGRAMS = '/var/lib/ceph-programs';

const WRAPPER = `#!/bin/sh
libraries=$(echo ${PROGRAMS}/usr/lib/*-linux-gnu)
export LD_LIBRARY_PATH=$libraries:$libraries/ceph:$(echo ${PROGRAMS}/lib/*-linux-gnu)
export PYTHONPATH=${PROGRAMS}/usr/lib/python3/dist-packages
exec ${PROGRAMS}/usr/bin/\${0##*/} "$@"
`;

/** An OSD in memory writes its objects to files when it stops in order. The manager runs without modules, which is a warning for good. */
const confOf = (fsid: string, nodes: LabStatus['nodes'], name: string, address: string): string => `[global]
fsid = ${fsid}
mon_host = ${nodes.map((one) => `v2:${one.address}:3300`).join(',')}
public_addr = ${address}
ms_bind_msgr1 = false
auth_cluster_required = none
auth_service_required = none
auth_client_required = none
crush_location = root=default host=store-${name}
osd_objectstore = memstore
osd_fast_shutdown = false
osd_erasure_code_plugins = ""
osd_open_classes_on_start = false
osd_pool_default_pg_autoscale_mode = off
mon_data_avail_crit = 0
mgr_module_path = /var/lib/ceph/modules
mgr_initial_modules = ""
mgr_stats_period = 2
`;

export class LabCeph {
  readonly #lab: LabNodes;
  readonly #fsid = randomUUID();
  readonly #nodes: LabStatus['nodes'];

  /** Makes every node a client. `unpacked`: the folder of `unpackCeph`. */
  constructor(lab: LabNodes, { nodes }: LabStatus, unpacked: string) {
    [this.#lab, this.#nodes] = [lab, nodes];
    for (const { address, name } of nodes) {
      const home = labPaths(lab.directory).node(name);
      execFileSync('sh', ['-c', 'cp -alT "$1" "$2" 2>/dev/null || cp -aT "$1" "$2"', 'sh', unpacked, home + PROGRAMS]);
      for (const program of ['ceph', 'monmaptool', 'ceph-mon', 'ceph-mgr', 'ceph-osd', 'ceph-mds'])
        writeFileSync(join(home, 'usr/local/bin', program), WRAPPER, { mode: 0o755 });
      for (const folder of ['etc/ceph', 'var/log/ceph', 'var/lib/ceph/modules'])
        mkdirSync(join(home, folder), { recursive: true });
      writeFileSync(join(home, 'etc/ceph/ceph.conf'), confOf(this.#fsid, nodes, name, address));
    }
  }

  /** Gives each node a monitor and an OSD. The first has the manager, and the first two have a metadata server. */
  async create(): Promise<void> {
    const monitors = this.#nodes.map(({ address, name }) => `--addv ${name} '[v2:${address}:3300]'`).join(' ');
    const onEach = (script: (name: string, index: number) => string): Promise<string> =>
      this.#lab.atOnce(
        Object.fromEntries(this.#nodes.map(({ name }, index) => [name, `set -e\n${script(name, index)}`])),
      );
    await onEach(
      (name) => `mkdir -p /run/ceph /var/lib/ceph/mon/ceph-${name}
monmaptool --create --fsid ${this.#fsid} ${monitors} /tmp/monmap
ceph-mon --mkfs -i ${name} --monmap /tmp/monmap
${starting(`mon.${name}`)}`,
    );
    const withKeyring = (kind: string, name: string): string =>
      `mkdir -p /var/lib/ceph/${kind}/ceph-${name}; touch /var/lib/ceph/${kind}/ceph-${name}/keyring
${starting(`${kind}.${name}`)}`;
    await onEach(
      (name, osd) => `uuid=${randomUUID()}
timeout 60 ceph osd new $uuid ${osd}
mkdir -p /var/lib/ceph/osd/ceph-${osd}
ceph-osd --mkfs -i ${osd} --osd-uuid $uuid
${starting(`osd.${osd}`)}
${osd === 0 ? withKeyring('mgr', name) : ''}
${osd < 2 ? withKeyring('mds', name) : ''}`,
    );
    this.#lab.run(
      this.#nodes[0]?.name ?? '',
      'ceph osd pool create data 8 && ceph osd pool create meta 1 && ceph fs new files meta data',
    );
  }

  shell =
    (node: string): RootShell =>
    async (script) =>
      (await this.#lab.begin(node, script).ended).out;

  start(node: string, daemon: string): void {
    this.#lab.run(node, starting(daemon));
  }

  /** Returns when the daemon has ended. */
  stop(node: string, daemon: string): void {
    this.#lab.run(node, `pid=$(cat /run/${daemon}.pid); kill $pid; timeout 30 tail -s 0.1 --pid $pid -f /dev/null`);
  }
}

const starting = (daemon: string): string =>
  `ceph-${daemon.replace('.', ' -i ')} --pid-file /run/${daemon}.pid </dev/null >>/var/log/ceph/started.log 2>&1`;

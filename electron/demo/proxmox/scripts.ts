/**
 * Carries out the app's scripts on a simulated server. It recognizes each by a part of its text, and has no shell.
 * test/unit/host/proxmox-demo.long.test.ts runs the real procedures through it, and fails when one of them sends something new.
 */
import { hash } from 'node:crypto';
import { addNodes } from '../../../agent/core/conf/predicted-conf.ts';
import { findEngineErrors } from '../../../agent/core/conf/diagnose.ts';
import { setConfigVersion } from '../../../agent/core/conf/index.ts';
import { versionOf } from '../../../agent/core/conf/read-model.ts';
import type { TrialMeta } from '../../../agent/core/health/observation/trial-state.ts';
import { decodeFiles } from '../../host/node-scripts/sent-files.ts';
import { abbreviateLibraries } from '../../host/node-scripts/scripts.ts';
import type { Executed } from '../../host/ssh/connection.ts';
import { changesNothing } from '../../host/task-log/only-reads.ts';
import { prepareAnswers } from './answers.ts';
import type { SimulatedCluster } from './cluster.ts';
import { clusterNameOf, nodeIdOf } from './membership.ts';
import { formatAddressFacts } from './network.ts';
import { formatHaStatus, formatResources, listFiles } from './pve-answers.ts';
import type { Server } from './servers.ts';
import { SimulatedShutdown } from './shutdown.ts';

export const NOT_SIMULATED = 'The Proxmox VE demo does not simulate this.';

interface Call {
  readonly cluster: SimulatedCluster;
  readonly server: Server;
  readonly script: string;
  readonly input: string;
}

/** `found`: the groups of the pattern. A string is the output of a success. */
type Rule = readonly [pattern: RegExp, run: (call: Call, ...found: string[]) => Executed | string | void];

const fail = (stdout: string, code = 1): Executed => ({ code, stdout, stderr: '' });
const listMembers = ({ cluster, server }: Call): number[] => cluster.partitionOf(server)?.members.map(nodeIdOf) ?? [];
const formatFiles = (files: Iterable<readonly [string, string]>): string =>
  [...files].map(([path, text]) => `\f${path}\n${text}`).join('');

function answerQuestions({ cluster, script, server }: Call, mark = ''): string {
  const answer = prepareAnswers(cluster, server);
  return [...script.matchAll(/(?:^|; )ask '?([\w-]+)'? /gm)]
    .map(([, name = '']) => {
      const { code, text } = answer(name);
      return `${mark} begin ${name}\n${text}\n${mark} end ${name} ${code}\n`;
    })
    .join('');
}

function probe(call: Call): string {
  const { cluster, server } = call;
  const ids = listMembers(call).join(' ');
  return `ring ${cluster.isQuorate(server) ? 'yes' : 'no'} ${ids}\ncluster ${clusterNameOf(server)}\ngroup ${ids}\nread 0\n`;
}

const READS: readonly Rule[] = [
  [/^ask\(\) \{ printf '%s begin %s\\n' (\S+)/m, answerQuestions],
  [/(?:^|\n)true$/, () => ''],
  [/^print_network$/m, ({ cluster, server }) => formatAddressFacts(cluster, server)],
  [/^print_uses /m, () => ''],
  [/^probe_node\(\)/m, () => ''],
  // The app pings only nodes that do not respond over SSH, and in the model these are off.
  [/^\{ limited 5 ping /m, () => ''],
  [/^echo "ring \$members"/m, probe],
  [/^resolve\(\) \{/m, ({ server }) => server.addresses.map((address) => `origin ${address} file\n`).join('')],
  [/^if rollback_timer_runs; then echo 'another change/m, () => ''],
  [
    /base64 -d \| check_file -/,
    ({ input }) =>
      Object.entries(decodeFiles(input))
        .flatMap(([name, text]) =>
          findEngineErrors(text)
            .slice(0, 1)
            .map(({ message }) => `${name} ${message}\n`),
        )
        .join(''),
  ],
  [
    /^\. health\.sh$/m,
    ({ cluster, script, server }) =>
      `${script.includes('wait_for_token') ? 'token yes\n' : ''}${script.includes('print_writable') ? `writable ${cluster.isQuorate(server) ? 'yes' : 'no'}\n` : ''}\f`,
  ],
  [
    /^\[ "\$\(digest \S+\)" = (\w+) \]$/m,
    ({ server }, digest) => (hash('sha256', server.diskConf ?? '') === digest ? '' : fail('')),
  ],
  [/cksum \/etc\/pve\/\.vmlist/, () => '\fchecksums\n'],
  [
    /pvesh get \/cluster\/ha\/status\/current/,
    ({ cluster, server }) =>
      [
        Math.floor(cluster.nowMs / 1000),
        formatResources(cluster, server),
        formatHaStatus(cluster, server),
        listFiles(cluster, server).get('ha/manager_status'),
      ].join('\f'),
  ],
  [
    /pvesh get \/cluster\/resources/,
    ({ cluster, script, server }) =>
      formatResources(cluster, server) + (script.includes('awk') ? formatFiles(listFiles(cluster, server)) : ''),
  ],
  [/^cd \/etc\/pve && limited 5 ls nodes/m, ({ cluster, server }) => formatFiles(listFiles(cluster, server))],
  [/pvesm status --content backup/, () => ''],
  [/^print_key /m, ({ server }) => (server.key === null ? 'missing 0' : `${hash('sha256', server.key)} 256`)],
  [/^base64 < .*authkey/m, ({ server }) => server.key ?? fail('')],
];

function startTimer(call: Call, seconds = ''): Executed | void {
  const { cluster, input, server } = call;
  if (server.trial?.end === null) return fail('another change is waiting for confirmation here', 73);
  const files = decodeFiles(input);
  const readSetting = (name: string): string =>
    new RegExp(`^${name}=(.*)$`, 'm').exec(files['settings'] ?? '')?.[1] ?? '';
  server.trial = {
    id: readSetting('id'),
    meta: JSON.parse(files['meta.json'] ?? 'null') as TrialMeta | null,
    files,
    members: listMembers(call),
    graceMs: Number(readSetting('grace')) * 1000,
    deadlineMs: cluster.nowMs + Number(seconds) * 1000,
    phase: 'effect',
    brokenSinceMs: null,
    end: null,
  };
}

function moveDeadline({ cluster, server: { trial } }: Call, seconds = '', phase?: string): void {
  if (trial === null) return;
  const deadlineMs = cluster.nowMs + Number(seconds) * 1000;
  trial.deadlineMs = phase === undefined ? Math.max(trial.deadlineMs, deadlineMs) : deadlineMs;
  if (phase === 'effect' || phase === 'confirm') trial.phase = phase;
}

function rollBack({ cluster, server }: Call, quoted = ''): string {
  cluster.endTrial(server, 'reverted', quoted.replaceAll(`'\\''`, "'"));
  return `${server.trial?.end?.why} The old file is back.`;
}

const TRIAL_STEPS: readonly Rule[] = [
  [/^within_s=(\d+)$[^]*^start_rollback_timer /m, startTimer],
  [/^echo \$\(\( \$\(now\) \+ (\d+) \)\) > .* echo (\w+) > \S+\/phase$/m, moveDeadline],
  [/^least=\$\(\( \$\(now\) \+ (\d+)/m, moveDeadline],
  [
    /cat \S+\/after\.conf > /,
    ({ cluster, server }) => cluster.publish(server, server.trial?.files['after.conf'] ?? ''),
  ],
  [
    /^decide \S+ confirmed/m,
    ({ cluster, server }) =>
      server.trial?.end?.decided === 'reverted'
        ? fail('it has already rolled back', 78)
        : cluster.endTrial(server, 'confirmed', ''),
  ],
  [/^echo '?(.*?)'? > \S+\/revert\.new/m, rollBack],
  [/cat \S+\/(baseline\.json|back\.conf)$/m, ({ server }, name = '') => server.trial?.files[name] ?? ''],
  [/^(?:until is_back|sbd_start_delay$|wait_until_disarmed |check_file )/m, () => ''],
];

function join({ cluster, script, server }: Call, address = '', nodeId = ''): Executed | string {
  const member = cluster.servers.find(({ addresses }) => addresses.includes(address));
  if (member === undefined || !cluster.isQuorate(member) || server.isIsolated !== member.isIsolated)
    return fail('unable to add node: the cluster is not reachable, or has no quorum');
  const present = member.sharedConf ?? '';
  const addresses = [...script.matchAll(/--link(\d) ([\d.]+)/g)].map(([, link, own = '']) => ({
    link: Number(link),
    address: own,
  }));
  const added = addNodes(present, [{ name: server.name, nodeId: Number(nodeId), addresses }]);
  if (!added.ok) return fail(added.error);
  const text = setConfigVersion(added.value, (versionOf(present) ?? 0) + 1);
  for (const node of [...(cluster.partitionOf(member)?.members ?? []), server])
    Object.assign(node, {
      hasGuests: member.hasGuests,
      key: member.key,
      diskConf: text,
      sharedConf: text,
      runningConf: text,
    });
  return `successfully added node '${server.name}' to cluster.`;
}

function liftHold(call: Call, count = ''): Executed | void {
  const { cluster, server } = call;
  const { hold } = server;
  server.hold = null;
  cluster.startCorosync(server);
  cluster.advance(cluster.nowMs);
  if (listMembers(call).length >= Number(count)) return;
  Object.assign(server, { hold, runningConf: null });
  return fail(`Fewer than ${count} nodes are online. The node has not joined, so it is stopped again and stays held.`);
}

const CHANGES: readonly Rule[] = [
  [
    /^echo (.*) > \S+ringmaster-hold /m,
    ({ server }, kept = '') => void Object.assign(server, { hold: kept, isWatchdogArmed: false }),
  ],
  [/^\(echo (\S+) > \S+ringmaster-kept\)/m, ({ server }, ring = '') => void (server.keptRing = ring)],
  [/-ge (\d+) \] && exit 0[^]*\$hold_file\.lifted/, liftHold],
  [/^\(rm -f \S+ringmaster-hold /m, ({ server }) => void (server.hold = null)],
  [/^read -r other$|^sqlite3 db 'SELECT version/m, () => ''],
  // The model freezes guests only while HA is disarmed.
  [/lrm_status\.new && mv /, () => ''],
  [/^request_disarm$/m, ({ cluster }) => void (cluster.isDisarmed = true)],
  [/^arm_ha$|^ha-manager crm-command arm-ha$/m, ({ cluster }) => void (cluster.isDisarmed = false)],
  [
    /node-maintenance (enable|disable) (\S+)/,
    ({ cluster }, action, name = '') => void (cluster.server(name).isInMaintenance = action === 'enable'),
  ],
  [
    /^mv \S+\/(\d+)\.conf \/etc\/pve\/nodes\/([^/]+)/m,
    ({ cluster }, vmid, node = '') => {
      for (const guest of cluster.guests)
        if (guest.vmid === Number(vmid)) Object.assign(guest, { node, isStopped: !guest.isHa });
    },
  ],
  [/^pvecm add (\S+) --nodeid (\d+)/m, join],
  [/^(?:limited \d+ )?corosync-cfgtool -R/m, ({ cluster, server }) => cluster.reload(server)],
  [
    /(?:stop_service|^\(?systemctl stop) corosync(?:[ )]|$)/m,
    ({ server }) => void Object.assign(server, { runningConf: null, expectedVotes: null }),
  ],
  [/(?:start_service|^systemctl start) corosync(?: |$)/m, ({ cluster, server }) => cluster.startCorosync(server)],
  [/(?:stop|start)_service (?:pacemaker|corosync-qdevice)|^echo Saved in /m, () => ''],
  [/base64 -d > \S+authkey/, ({ input, server }) => void (server.key = input)],
  [/^printf %s '([^']*)' > \S+\.repair/m, ({ server }, text = '') => void (server.stagedConf = text)],
  [
    /^sync \S+corosync\.conf\.repair && mv/m,
    ({ server }) => void Object.assign(server, { diskConf: server.stagedConf ?? server.diskConf, stagedConf: null }),
  ],
  [
    /cat \/etc\/corosync\/corosync\.conf > \/etc\/pve\//,
    ({ cluster, server }) => cluster.publish(server, server.diskConf ?? ''),
  ],
  [
    /(?:corosync-quorumtool -e|pvecm expected) (\d+)/,
    ({ cluster, server }, votes) => {
      for (const member of cluster.partitionOf(server)?.members ?? []) member.expectedVotes = Number(votes);
    },
  ],
  [
    /-ge (\d+) \] && exit 0/,
    (call, count) => (listMembers(call).length >= Number(count) ? '' : fail(`Fewer than ${count} nodes are online.`)),
  ],
  [
    /grep -q '\^Quorate: \*Yes' && exit 0/,
    ({ cluster, server }) => (cluster.isQuorate(server) ? '' : fail('The cluster has no quorum.')),
  ],
  [/grep -c '\[\.\]nodeid '/, () => ''],
];

const SHUTDOWN_JOB: readonly Rule[] = [
  [/RequiresMountsFor=|^sha256sum --check --strict/m, () => ''],
  [
    /systemctl start --no-block ringmaster-job/,
    ({ cluster, server }) => {
      if (cluster.shutdown?.isOpen !== true)
        cluster.shutdown = new SimulatedShutdown(cluster.partitionOf(server)?.members ?? [], cluster);
    },
  ],
  [/echo not-started/, ({ cluster, server }) => cluster.shutdown?.report(cluster, server) ?? 'not-started'],
  [/ touch answer\.(\S+)/, ({ cluster }, answer = '') => cluster.shutdown?.answer(answer)],
];

export function runScript(cluster: SimulatedCluster, server: Server, sent: string, input: string): Executed {
  const script = abbreviateLibraries(sent);
  const trialId = /^grep -qx id=(\S+) /m.exec(script)?.[1];
  if (trialId !== undefined && trialId !== server.trial?.id) return fail('this change has already ended there', 72);
  if (trialId !== undefined && server.trial?.end && /decided \] \|\| \{ echo 'it has already rolled back'/.test(script))
    return fail('it has already rolled back', 78);
  for (const [pattern, run] of [READS, SHUTDOWN_JOB, TRIAL_STEPS, CHANGES].flat()) {
    const found = pattern.exec(script);
    if (found === null) continue;
    const result = run({ cluster, server, script, input }, ...found.slice(1)) ?? '';
    return typeof result === 'string' ? { code: 0, stdout: result, stderr: '' } : result;
  }
  // The other steps of a trial only leave marks for its timer.
  return trialId !== undefined && changesNothing(script) ? { code: 0, stdout: '', stderr: '' } : fail(NOT_SIMULATED);
}

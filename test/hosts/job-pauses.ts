/** Holds a job (electron/host/node-scripts/job.sh) before one of its steps, so that a test can interrupt it exactly there. */
import { quote } from '../../agent/core/shell-word.ts';
import { until } from '../node/lab-nodes.ts';
import type { Host } from './lab/host.ts';

const JOBS = '/var/lib/ringmaster-backups/*';

/** The pause is set in /run, so it does not outlive a boot. */
const INSTALL = String.raw`set -e
cat > /root/pause <<'END'
[ -s /run/pause-at ] && case $1 in "$(cat /run/pause-at)"*) ;; *) false ;; esac || exit 0
touch /run/paused
while [ -e /run/pause-at ]; do sleep 0.2; done
END
cat > /root/add-pauses <<'END'
for job in ${JOBS}/job.sh; do grep -q /root/pause "$job" || sed -i 's|^run() {$|&\n  sh /root/pause "$1"|' "$job"; done
END
cd /etc/systemd/system
mkdir -p ringmaster-job.service.d pve-cluster.service.d
printf '[Service]\nExecStartPre=sh /root/add-pauses\n' > ringmaster-job.service.d/pause.conf
printf '[Service]\nExecStartPre=sh /root/pause pve-cluster-starts\nExecStop=sh /root/pause pve-cluster-stops\n' > pve-cluster.service.d/pause.conf
systemctl daemon-reload`;

/** `step`: the beginning of a step's title, `pve-cluster-starts` or `pve-cluster-stops`. */
export async function pauseJobAt(host: Host, step: string): Promise<void> {
  await host.runOnConsole(
    `[ -e /root/pause ] || {\n${INSTALL}\n}\nrm -f /run/paused; echo ${quote(step)} > /run/pause-at`,
  );
}

export const isPaused = async (host: Host): Promise<boolean> =>
  (await host.attemptOnConsole('test -e /run/paused')).code === 0;

export const resumeJob = (host: Host): Promise<string> => host.runOnConsole('rm -f /run/pause-at');

/** Resolves to the outcome of the newest job, followed by its log. */
export async function waitForJob(host: Host, withinMs = 400_000): Promise<string> {
  const read = async (files: string) =>
    host.attemptOnConsole(`cd "$(dirname "$(ls ${JOBS}/job.sh | tail -n 1)")" && cat ${files}`);
  await until('the end of the job', withinMs, async () => (await read('outcome')).code === 0).catch(() => undefined);
  return (await read('outcome log')).stdout;
}

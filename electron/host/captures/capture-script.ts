/**
 * Writes the collector as one shell script that an administrator can read and run. It has the questions of the observation, the health
 * check, the editor's host checks and the repair, unchanged. Only the names and addresses in them are read on the node. Pure.
 */
import { readScript } from '../../../agent/os/read-script.ts';
import { machineScript, STORAGE_SCRIPT } from '../../../agent/core/conf/index.ts';
import { HIDE_KEY_SED } from '../../../agent/core/conf/inline-key.ts';
import { NO_FILE, type Question } from '../../../agent/core/tool-output/sections.ts';
import { questionsFor, QUESTION_S } from '../../../agent/core/read-host/full-check/questions.ts';
import { CLOCK_QUESTIONS, pickQuestions, QUESTIONS } from '../../../agent/core/read-host/observation/questions.ts';
import { CAPTURE_HEADER } from '../../../agent/core/intake/capture-format.ts';
import { defineFunctions, quote, withValues } from '../../../agent/core/shell-word.ts';
import { AGENT_PROGRAM } from '../../../agent/os/engine-preference.ts';
import packageFile from '../../../package.json' with { type: 'json' };
import { listNetworkQuestions } from '../../../agent/core/read-host/full-check/network-questions.ts';
import { listLookupQuestions, listStateQuestions } from '../drivers/repair/questions.ts';
import { CAPTURE_VERSION, type CaptureGroup } from '../read-host/capture-file.ts';
import { CAPTURE_SHELL } from '../node-scripts/scripts.ts';

const REPAIR_QUESTION_S = 20;

/** The questions are built with these words in place of real values, which are then replaced by the variables of capture.sh. */
const NAME = 'NODE_NAME';
const PEER = 'PEER_ADDRESS';
const LINK = 'LINK_ADDRESSES';
const QNETD = { host: 'QNETD_HOST', port: 99_999 };
const KEY_FILE = 'KEY_FILE';

const withVariables = (command: string): string =>
  command
    .replace(`=${PEER}`, '=${first_peer:-localhost}')
    .replace(
      `for link in ${LINK}`,
      'for link in "$link0" "$link1" "$link2" "$link3" "$link4" "$link5" "$link6" "$link7"',
    )
    .replace(new RegExp(`\\b${NAME}(?: ${NAME}| ${PEER})*`, 'g'), '$names')
    .replaceAll(PEER, '$peers')
    .replaceAll(LINK, '$addresses')
    .replace(`${QNETD.host} ${QNETD.port}`, '"${qnetd_host:?}" "$qnetd_port"')
    .replace(KEY_FILE, '"$key_file"')
    .replace(/"\$RINGMASTER_ROOT"(?=[/"])|\$RINGMASTER_ROOT(?=[/$])/g, '');

function listCheckQuestions(): Question[] {
  const node = { nodeId: 1, name: NAME, addresses: [] };
  const peer = { nodeId: 2, name: NAME, addresses: [{ link: 0, address: PEER }] };
  const questions = questionsFor({ node, members: [node, peer], hasAgent: false, usesCorosync: true });
  // sshd prints all its settings, and the health check needs those on forwarding only.
  return questions.map((question) => ({
    ...question,
    command: question.command.replace(/^sshd -T .*/m, "$& | grep -E 'forwarding|permitopen'"),
  }));
}

function listRepairQuestions(): Question[] {
  const all = [
    ...(['proxmox', 'pacemaker'] as const).flatMap((kind) => listStateQuestions({ kind, dialect: 'corosync3' })),
    ...listLookupQuestions({ keyFile: KEY_FILE, names: [NAME], silentAddresses: [PEER], qnetd: QNETD }),
    ...listNetworkQuestions([[LINK]]),
  ];
  // The whole CIB has passwords, so the repair gets that of the observation.
  return [...new Map(all.map((question) => [question.name, question])).values()]
    .filter(({ name }) => name !== 'whole-cib')
    .map((question) =>
      question.name === 'check'
        ? { ...question, command: `corosync -v | grep -q "version '[3-9]" || exit 127\n${question.command}` }
        : question,
    );
}

function formatGroup(group: CaptureGroup, title: string, questions: readonly Question[], defaultS: number): string {
  const lines = questions.map(({ command, name, seconds = defaultS }) => {
    const text = withVariables(command);
    const call = `ask ${group}/${quote(name)} ${seconds}`;
    return /['\n]/.test(text) ? `${call} <<'END'\n${text}\nEND\n` : `${call} '${text}'`;
  });
  return `\n#### ${title}\n\n${lines.join('\n')}\n`;
}

/**
 * Asks our agent for its report, as the app does. The agent ends with its input, so the loop keeps that open until grep has the answer.
 * Some earlier agents append an observation, whose corosync.conf `hide_secrets` would not recognize.
 */
const AGENT_REPORT = String.raw`[ -x ${AGENT_PROGRAM} ] || exit ${NO_FILE}
{
  echo '{"t":"q","i":"report","m":"watch","a":[]}'
  while sleep 1 && echo '{"t":"q","i":"alive","m":"hello","a":[]}'; do :; done
} 2>/dev/null | ${AGENT_PROGRAM} rpc 2>/dev/null | grep -m 1 '^{"t":"s","i":"report"' | sed 's/,"observation":{"version".*/}}/'`;

const INTRODUCTION = `#!/bin/sh
# Collects the state of a cluster node for Ringmaster ${packageFile.version}. Run it as root on each node, at about the same time:
#
#     sh ringmaster-capture.sh > "$(uname -n).capture"
#
# Then drop the files on the Ringmaster window.
#
# It changes nothing. On Proxmox VE it reads config.db from a copy in a temporary directory, which it removes.
# It sends nothing but name lookups, pings and ARP probes for the addresses in corosync.conf, TCP probes of SSH and the QDevice,
# and on a pcs cluster one request to pcsd on each node.
# On Proxmox VE it also logs in to two other nodes by SSH, as a migration does, and runs "true" there.
# The output is plain text. It has names, addresses, corosync.conf, resource names, firewall rules and the last log lines of the cluster services
# and of the tasks of failed HA guests, and what the agents of failed Pacemaker resources and fence devices have logged.
# It has no keys and no passwords: see hide_secrets. Do not edit it, because Ringmaster offers no repair for a changed capture.`;

const COLLECT_SCRIPT = readScript('collect.sh', import.meta.url);

/** The order is that of the live app, where a question that hangs in /etc/pve must not disturb the observation. */
export function formatCaptureScript(): string {
  const machine = { name: 'facts', command: `${machineScript([NAME])}\n${STORAGE_SCRIPT}` };
  const again = [...CLOCK_QUESTIONS, ...pickQuestions('now', 'guests', 'monitor')];
  const groups = [
    `ask capture/report 30 <<'END'\n${AGENT_REPORT}\nEND\n`,
    formatGroup('observation', 'The cluster as this node sees it', [...CLOCK_QUESTIONS, ...QUESTIONS], QUESTION_S),
    formatGroup('machine', 'Host checks of the editor', [machine], QUESTION_S),
    formatGroup('check', 'Health check', listCheckQuestions(), QUESTION_S),
    formatGroup('repair', 'Evidence for a repair', listRepairQuestions(), REPAIR_QUESTION_S),
    formatGroup('again', 'A second reading, which shows what lasts', again, QUESTION_S),
  ];
  return [
    `${INTRODUCTION}\n`,
    CAPTURE_SHELL.replace(/^(?:#.*\n)+\n*/, '').replace('HIDE_KEY_SED', () => HIDE_KEY_SED),
    defineFunctions({ ask_all: groups.join('') }),
    withValues(`${COLLECT_SCRIPT}\n`, { capture_header: `${CAPTURE_HEADER} ${CAPTURE_VERSION}` }),
  ].join('\n');
}

/** Writes the scripts that add, revoke and list monitoring keys on a node. */
import { defineFunctions, withValues } from '../../../agent/core/shell-word.ts';
import { readScript } from '../../../agent/os/read-script.ts';
import { OUTPUT_MARK } from '../../../agent/os/sudo.ts';
import { formatCaptureScript } from '../captures/capture-script.ts';
import { MONITORING_BANNER } from '../ssh/monitoring-connection.ts';
import type { PublicKey } from './public-key.ts';

const SERVE_CAPTURE = readScript('serve-capture.sh', import.meta.url);
const KEY_FILES = readScript('key-files.sh', import.meta.url);
const ADD_KEY = readScript('add-key.sh', import.meta.url);
const REVOKE_KEY = readScript('revoke-key.sh', import.meta.url);
const LIST_KEYS = readScript('list-keys.sh', import.meta.url);

const FOLDER = '/usr/local/lib/ringmaster-monitor';

/** Each key has its own copy of the script, so that revoking one also ends its open connections. */
const programOf = ({ fingerprint }: PublicKey): string =>
  `${FOLDER}/${fingerprint.slice('SHA256:'.length).replaceAll(/\W/g, '').slice(0, 16)}`;

const formatProgram = (): string =>
  [
    '#!/bin/sh',
    '# sshd runs this script for a monitoring key of Ringmaster, whatever the client asks for. It prints a capture.',
    defineFunctions({ capture: `(\n${formatCaptureScript().replace(/^#!.*\n/, '')})` }),
    withValues(SERVE_CAPTURE, { output_mark: OUTPUT_MARK, banner: MONITORING_BANNER }),
  ].join('\n');

/** Prints "changed" or "unchanged". It needs nothing but the node, so Ansible can run it too. */
export const formatAddScript = (key: PublicKey): string =>
  [
    '#!/bin/sh',
    `# Allows the SSH key ${key.fingerprint} to read a Ringmaster capture of this node, and nothing else. Run it as root.`,
    defineFunctions({ print_program: `cat <<'END_OF_PROGRAM'\n${formatProgram()}\nEND_OF_PROGRAM` }),
    withValues(`${KEY_FILES}\n\n${ADD_KEY}\n`, { program: programOf(key), public_key: key.text }),
  ].join('\n');

export const formatRevokeScript = (key: PublicKey): string =>
  withValues(`${KEY_FILES}\n${REVOKE_KEY}\n`, { program: programOf(key) });

export const LIST_SCRIPT = withValues(`${KEY_FILES}\n${LIST_KEYS}\n`, { folder: FOLDER });

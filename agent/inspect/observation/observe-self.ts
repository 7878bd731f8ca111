/** The observation that our agent makes of its own node. It has the state of its services at hand, and needs no shell. */
import { createHash } from 'node:crypto';
import { hideInlineKey } from '../../core/conf/inline-key.ts';
import { observeAgent, type AgentReport } from '../../core/health/observation/from-agent.ts';
import { knownOrAbsent, unreadable, type Fact, type Observation } from '../../core/health/observation/observation.ts';
import type { NodeFiles } from '../../node/node.ts';
import { messageOf } from '../../core/result.ts';

/** The app refuses a report with a much longer text. */
const MAX_TEXT_LENGTH = 64_000;

/** `readSharedConf` reads /etc/pve/corosync.conf, and must not hang. */
export async function observeSelf(
  report: AgentReport,
  files: Pick<NodeFiles, 'readAuthkey' | 'readConf'>,
  readSharedConf: () => Promise<string | null>,
  atMs: number,
): Promise<Observation> {
  const observe = async (read: () => Promise<string | null> | string | null): Promise<Fact<string>> => {
    try {
      const text = await read();
      if (text !== null && text.length > MAX_TEXT_LENGTH) return unreadable('the file is too large', atMs);
      return knownOrAbsent(text && hideInlineKey(text), atMs);
    } catch (error) {
      return unreadable(messageOf(error), atMs);
    }
  };
  const readKeyDigest = (): string | null => {
    if (/^\s*key(file)?\s*:/m.test(files.readConf() ?? '')) throw new Error('corosync.conf names another key');
    const key = files.readAuthkey();
    return key === null ? null : createHash('sha256').update(key, 'base64').digest('hex').slice(0, 12);
  };
  return {
    ...observeAgent(report, atMs),
    diskConf: await observe(() => files.readConf()),
    sharedConf: await observe(readSharedConf),
    keyDigest: await observe(readKeyDigest),
  };
}

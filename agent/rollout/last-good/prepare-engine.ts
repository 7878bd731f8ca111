/**
 * Runs before each start of the engine, from the agent's supervisor and from systemd. Asks the other nodes whether this one
 * is still a member. If the present corosync.conf cannot work on this node, it installs the last one that did, so that no
 * file keeps a node from starting.
 */
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { logFolderOf, parse } from '../../core/conf/index.ts';
import { versionOf } from '../../core/conf/read-model.ts';
import { preferredEngine } from '../../os/engine-preference.ts';
import type { EventSeverity } from '../../os/event-log.ts';
import { readFileOrNull } from '../../os/durable-file.ts';
import { localConf } from '../../os/local-conf.ts';
import type { NodeLayout } from '../../os/layout.ts';
import { isOutdated } from '../news/news.ts';
import { askMembers } from '../news/watch-news.ts';
import { readLeftCluster } from '../../node/left-cluster/left-cluster.ts';
import { takeNotice } from '../../node/left-cluster/take-notice.ts';
import { followKey, keyDisk } from '../../node/key-files.ts';
import { joinDisk } from '../../node/join-note.ts';
import { putBackOverdue, trialOn } from '../trial-disk.ts';
import { localAddresses } from '../../node/network.ts';
import { isClusterConf } from '../../node/conf-write.ts';
import { faultOfStarts, faultWords, isKept, startWith, type Candidate } from './choose-conf.ts';
import { readConfRecord, writeConfRecord } from '../../node/conf-record.ts';
import { findRepairedConf } from '../../node/repaired-conf.ts';
import { joinWithoutVersion } from './outdated-conf.ts';
import { startFault } from './start-check.ts';
import { messageOf } from '../../core/result.ts';

type Log = (severity: EventSeverity, message: string) => void;

/** A member answers within some milliseconds; one that is off must not hold the start up. */
const NEWS_MS = 700;

/** False when the engine must not start, because this node has left its cluster or did not come into it. */
export async function prepareEngine(layout: NodeLayout, log: Log): Promise<boolean> {
  const joining = joinDisk(layout).read();
  if (readLeftCluster(layout) !== null || joining?.isGoingBack === true) return false;
  // The file of a host that joins has no older one, and what the members say of it counts later (changes/join/newcomer.ts).
  if (joining !== null) return true;
  await prepareConf(layout, log);
  return readLeftCluster(layout) === null;
}

/** `conf`: this node's corosync.conf. Takes the news that matter before the engine starts. */
async function takeNews(layout: NodeLayout, conf: string, isOnTrial: boolean, log: Log): Promise<void> {
  const key = readFileOrNull(layout.authkey);
  const own = { hostname: layout.hostname, addresses: new Set(localAddresses()), conf, key };
  const { answers, removal } = await askMembers(own, NEWS_MS);
  if (!isOnTrial) {
    if (removal !== null) return takeNotice(layout, removal, log);
    const member = answers.find((one) => one.kind === 'member');
    const changed = followKey(keyDisk(layout), member?.key ?? null);
    if (changed !== null) log('notice', changed);
  }
  if (preferredEngine(layout) === 'corosync' && isOutdated(answers, conf)) joinWithoutVersion(layout, log);
}

async function prepareConf(layout: NodeLayout, log: Log): Promise<void> {
  const overdue = putBackOverdue(layout);
  if (overdue !== null) log('warning', overdue);
  // A file on trial is rolled back by its own clock.
  if (trialOn(layout)?.undone === false) {
    const onTrial = preferredEngine(layout) === 'corosync' ? localConf(layout).read() : null;
    return onTrial === null ? undefined : takeNews(layout, onTrial, true, log);
  }
  const found = restoreMissingConf(layout, log);
  // This node is in no cluster.
  if (found === null) return;
  await takeNews(layout, found, false, log);
  const conf = localConf(layout);
  const text = conf.read() ?? found;
  const record = readConfRecord(layout);
  const engine = preferredEngine(layout);
  if (isKept(record, text) || findRepairedConf(layout) !== null)
    return engine === 'corosync' ? makeLogFolder(layout, text, log) : undefined;
  const candidate = async (one: string): Promise<Candidate> => ({
    text: one,
    fault: faultOfStarts(record, one) ?? (await startFault(layout, one, engine)),
  });
  const present = await candidate(text);
  const proven = present.fault === null ? [] : record.proven.filter((one) => one.engine === engine);
  const older = await Promise.all(proven.map((one) => candidate(one.text)));
  const start = startWith(record, present, older, Date.now());
  if (start.record !== record) writeConfRecord(layout, start.record);
  if (present.fault === null) return;
  const words = faultWords(present.fault);
  if (start.text === text) return log('error', `corosync.conf is not usable on this node: ${words}`);
  conf.backUp();
  conf.replace(start.text);
  log(
    'error',
    `this node starts with version ${versionOf(start.text) ?? 'unknown'} of corosync.conf, the last one that worked. ` +
      `Version ${versionOf(text) ?? 'unknown'} cannot be used: ${words}`,
  );
}

/** Corosync does not start without the folder of its log, which is gone after each boot where /var/log is in memory. */
function makeLogFolder({ root }: NodeLayout, text: string, log: Log): void {
  const folder = logFolderOf(parse(text));
  try {
    if (folder !== null) mkdirSync(join(root, folder), { recursive: true });
  } catch (error) {
    log('error', `the Corosync log directory cannot be created: ${messageOf(error)}`);
  }
}

/**
 * The text of this node's corosync.conf, or null when this node is in no cluster. If a member's file is missing, or Debian's example
 * has taken its place, restores the last good one: the node must not start alone, with a tree that is writable without quorum.
 */
export function restoreMissingConf(layout: NodeLayout, log: Log): string | null {
  const conf = localConf(layout);
  const text = conf.read();
  if (isClusterConf(text)) return text;
  // Earlier agents ran the example, and noted it.
  const last = readConfRecord(layout).proven.find((one) => isClusterConf(one.text));
  if (last === undefined) return null;
  conf.replace(last.text);
  log('warning', 'corosync.conf was missing on this node; the last working version was restored');
  return last.text;
}

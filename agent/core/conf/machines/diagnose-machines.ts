/**
 * Validates a corosync.conf against the hosts of its cluster. The editor, the plan of an apply and each node's own check run these
 * rules, so all of them say the same.
 */
import { withoutFullStop } from '../../typography.ts';
import { collector } from '../diagnose.ts';
import { model } from '../model.ts';
import { exceeded } from '../rules/limits.ts';
import type { Diagnostic, Dialect } from '../rules/report.ts';
import { parse } from '../syntax.ts';
import { checkMachineAddresses } from './addresses.ts';
import { type Machine, placedNodes } from './machine.ts';
import { checkPorts } from './ports.ts';
import { checkRoundTrips } from './round-trips.ts';
import { checkStorageLinks } from './storage-networks.ts';

export interface KnownCluster {
  /** The file that the nodes run. */
  readonly running: string;
  readonly dialect: Dialect;
  readonly machines: readonly Machine[];
}

/** The findings in the order of their lines. Never throws. */
export function diagnoseMachines(text: string, { running, dialect, machines }: KnownCluster): Diagnostic[] {
  if (machines.length === 0) return [];
  const document = parse(text);
  const before = parse(running);
  if (exceeded(document) !== null) return [];
  const { found, report } = collector(text);
  const nodes = placedNodes(document, machines);
  checkMachineAddresses({ nodes, machines, running: model(before) }, report);
  checkPorts({ document, running: before, dialect }, nodes, report);
  checkRoundTrips(document, dialect, machines, report);
  checkStorageLinks(document, before, machines, report);
  return found.sort((a, b) => a.line - b.line);
}

/** A running Corosync keeps the addresses that it started with, so these faults do no harm until it reads the file again. */
const BREAKS_RELOAD = ['name-unresolved', 'name-loopback'];
const BREAKS_RESTART = [...BREAKS_RELOAD, 'name-differs', 'address-not-on-node'];

/** The faults by which a node would not take this file, or not return with it, including those that are there already. */
export function findLoadFaults(text: string, cluster: KnownCluster, restarts: boolean): Diagnostic[] {
  const machines = cluster.machines.filter(({ isCurrent }) => isCurrent);
  const rules = restarts ? BREAKS_RESTART : BREAKS_RELOAD;
  return diagnoseMachines(text, { ...cluster, machines }).filter(({ rule }) => rules.includes(rule));
}

/** An error as one sentence of a refusal, with what is known about the right value. */
export const refusalOf = ({ line, message, why }: Diagnostic): string =>
  `${message} ${withoutFullStop(why)} (line ${line})`;

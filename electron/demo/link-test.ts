/** The network test of an apply in both demos. It finds the ports that the switches block. */
import { linksOf, parse } from '../../agent/core/conf/index.ts';
import { evaluateLinkTest, type LinkChange, type LinkVerdict } from '../../agent/core/probe/changed-paths.ts';
import { enginePorts } from '../../agent/core/probe/plan.ts';
import { isOpenPort, OPEN_PORTS } from './plan.ts';

export function testDemoLinks(change: LinkChange): LinkVerdict {
  const getPort = enginePorts(change.conf);
  const blocked = linksOf(parse(change.conf)).filter((link) => !isOpenPort(getPort(link)));
  const checks = blocked.map((link) => ({
    state: 'fail' as const,
    detail: `UDP port ${getPort(link)} is blocked on link ${link}. The demo's switches pass only ports ${OPEN_PORTS.from} to ${OPEN_PORTS.to}.`,
  }));
  return evaluateLinkTest(change, checks, ({ link }) => blocked.includes(link));
}

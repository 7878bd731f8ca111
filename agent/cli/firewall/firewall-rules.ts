/**
 * `ringmaster-agent firewall-rules`: compiles or judges firewall rules for pmxcfs, in a process of its own, because that takes too long
 * for pmxcfs. Reads and writes JSON (changes/firewall/compile.ts).
 */
import { text } from 'node:stream/consumers';
import { compileHere, type Around } from '../../changes/firewall/compile.ts';
import { judgeOnNode, type JudgeRequest } from '../../changes/firewall/judge-on-node.ts';
import type { FirewallTexts } from '../../core/firewall/rules/plan.ts';

type Request = { readonly texts: FirewallTexts; readonly around: Around } | { readonly judge: JudgeRequest };

export async function run(): Promise<number> {
  const request = JSON.parse(await text(process.stdin)) as Request;
  const answer = 'judge' in request ? await judgeOnNode(request.judge) : compileHere(request.texts, request.around);
  process.stdout.write(JSON.stringify(answer));
  return 0;
}

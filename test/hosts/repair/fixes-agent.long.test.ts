/** Runs the fixes for the faults of our agent. One cluster serves all of them, and moves to Corosync for those in which the engine matters. */
import { after, before, describe } from 'node:test';
import { openAgentRig, type AgentRig } from '../../fixes/agent-rig.ts';
import { PROOFS as ON_COROSYNC } from '../../fixes/proofs/agent-corosync.ts';
import { PROOFS as MEMBERS } from '../../fixes/proofs/agent-members.ts';
import { PROOFS as SERVICES } from '../../fixes/proofs/agent-services.ts';
import { testProofs } from '../../fixes/prove.ts';
import { whyNoHosts } from '../lab/host-lab.ts';

describe('the fixes on our agent', { skip: whyNoHosts() }, () => {
  let rig: AgentRig;
  before(async () => void (rig = await openAgentRig()));
  after(() => rig.close());

  describe('members', () => testProofs(() => rig, MEMBERS));
  describe('services', () => testProofs(() => rig, SERVICES));
  describe('on Corosync', () => {
    before(() => rig.nodes[0].run('pvecm move-engine corosync'));
    testProofs(() => rig, ON_COROSYNC);
  });
});

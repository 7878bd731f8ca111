/** Answers the page's calls about the lab: the failures that a user plays. */
import type { BackendApi } from '../api.ts';
import type { Fleet } from '../fleet/fleet.ts';

export const labCalls = (fleet: Fleet): Pick<BackendApi, 'labCut' | 'labHeal' | 'labKill' | 'labStart'> => ({
  labKill: async (name) => void (await fleet.withLab((lab) => lab.kill(name))),
  labStart: async (name) => void (await fleet.withLab((lab) => lab.start(name))),
  labCut: async (names) => void (await fleet.withLab((lab) => lab.cut(names))),
  labHeal: async () => void (await fleet.withLab((lab) => lab.heal())),
});

/** Leads from the finding about set-aside changes to their files, and from a set-aside corosync.conf to the editor. */
import { askPage, onAsked } from './route.ts';

let askedId = '';
let offeredConf = '';

export function reviewSetAside(id: string): void {
  askedId = id;
  askPage('files', 'review-set-aside');
}

/** Call these two in `setup`. */
export const onReviewSetAside = (review: (id: string) => void): void =>
  onAsked('review-set-aside', () => review(askedId));

export const onOfferedConf = (load: (text: string) => unknown, isReady: () => boolean): void =>
  onAsked('load-set-aside', () => load(offeredConf), isReady);

export function offerConf(text: string): void {
  offeredConf = text;
  askPage('configuration', 'load-set-aside');
}

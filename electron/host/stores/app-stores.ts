/** The files that the shell reads before the back end has started. */
import * as z from 'zod';
import { decodeJson } from './formats.ts';
import type { Store } from './store.ts';

const windowPlace = z.object({
  x: z.number().int(),
  y: z.number().int(),
  width: z.number().int().positive(),
  height: z.number().int().positive(),
  maximised: z.boolean(),
});
/** `maximised` is kept beside the size that the window has when it is not. */
export type WindowPlace = z.infer<typeof windowPlace>;

export const WINDOW_PLACE: Store<WindowPlace> = {
  name: 'window.json',
  loss: 'The window has its default size.',
  decode: decodeJson(windowPlace),
};

export const BROWSER_PORT: Store<number> = {
  name: 'browser-port',
  loss: 'Browser mode uses another port, so your browser does not show its earlier drafts.',
  decode: decodeJson(z.number().int().min(1024).max(65_535)),
};

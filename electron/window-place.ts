/** The size and place of the window, kept in window.json of the settings folder. */
import { WINDOW_PLACE, type WindowPlace } from './host/stores/app-stores.ts';
import { readStore, updateStore } from './host/stores/store.ts';

export type Rectangle = Omit<WindowPlace, 'maximised'>;

const FIRST = { width: 1360, height: 860 };

/**
 * The window opens at its last place, moved and shrunk as little as needed to lie inside one screen. Screens may have
 * been removed since. `screens` are their areas without the system's bars, the main one first.
 */
export function placeOn(screens: readonly Rectangle[], last: WindowPlace | null): WindowPlace {
  const main = screens[0] ?? { x: 0, y: 0, ...FIRST };
  if (last === null) return { ...centred(main), maximised: false };
  const nearest = screens.toSorted((a, b) => overlap(b, last) - overlap(a, last))[0] ?? main;
  if (overlap(nearest, last) === 0) return { ...centred(main, last), maximised: last.maximised };
  const width = Math.min(last.width, nearest.width);
  const height = Math.min(last.height, nearest.height);
  return {
    x: within(last.x, nearest.x, nearest.x + nearest.width - width),
    y: within(last.y, nearest.y, nearest.y + nearest.height - height),
    width,
    height,
    maximised: last.maximised,
  };
}

function centred(screen: Rectangle, size: { readonly width: number; readonly height: number } = FIRST): Rectangle {
  const width = Math.min(size.width, screen.width);
  const height = Math.min(size.height, screen.height);
  return {
    x: screen.x + Math.floor((screen.width - width) / 2),
    y: screen.y + Math.floor((screen.height - height) / 2),
    width,
    height,
  };
}

/** The area that both cover. */
function overlap(a: Rectangle, b: Rectangle): number {
  const width = Math.min(a.x + a.width, b.x + b.width) - Math.max(a.x, b.x);
  const height = Math.min(a.y + a.height, b.y + b.height) - Math.max(a.y, b.y);
  return Math.max(0, width) * Math.max(0, height);
}

const within = (value: number, least: number, most: number): number => Math.min(Math.max(value, least), most);

/** Null when there is none, or when it is damaged: then the window opens as at the first start. */
export const readPlace = (directory: string): WindowPlace | null => readStore(directory, WINDOW_PLACE).value;

/** Does nothing when the folder cannot be written: the place of a window is not worth an error. */
export function savePlace(directory: string, place: WindowPlace): void {
  try {
    updateStore(directory, WINDOW_PLACE, () => place);
  } catch {
    // The next start uses the default.
  }
}

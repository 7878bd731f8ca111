/** The headers and the body with which one POST suits a script, Slack, Discord, Gotify and ntfy. Pure. */
import type { Notification } from './receiver.ts';

/** Discord takes 2000 UTF-16 units, and ntfy 4096 bytes. */
const MAX_CHARACTERS = 1000;

export function shorten(text: string, most = MAX_CHARACTERS): string {
  const characters = Array.from(text.toWellFormed());
  return (characters.length > most ? [...characters.slice(0, most - 1), '…'] : characters).join('');
}

const isSlack = ({ pathname }: URL): boolean => /^\/services\/T\w+\/B\w+\//.test(pathname);
const isGotify = ({ pathname, searchParams }: URL): boolean =>
  pathname.endsWith('/message') && searchParams.has('token');

/** Slack reads these characters as links and mentions. */
const escapeForSlack = (text: string): string =>
  text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;');

/**
 * No URL tells that a server is ntfy, so every webhook gets these headers. They make ntfy show `message` instead of the JSON. They would
 * override the settings in a URL.
 */
function formatNtfyHeaders({ searchParams }: URL, isUrgent: boolean): Record<string, string> {
  const isSet = (...names: string[]): boolean => names.some((name) => searchParams.has(name));
  return {
    ...(!isSet('x-template', 'template', 'tpl') && { 'X-Template': 'yes', 'X-Message': '{{.message}}' }),
    ...(isUrgent && !isSet('x-priority', 'priority', 'prio', 'p') && { 'X-Priority': 'high' }),
  };
}

/** `isBrief`: the receiver has found the notification too large, so the lists are empty and the texts are short. */
export function formatRequest(
  url: URL,
  notification: Notification,
  isBrief: boolean,
): { readonly headers: Record<string, string>; readonly body: string } {
  const { event, state, summary, text } = notification;
  const line = shorten(text);
  const isUrgent = state === 'critical' || event === 'lost';
  const body = {
    ...notification,
    ...(isBrief && { text: line, summary: shorten(summary), nodes: [], checks: [], findings: [], gaps: [] }),
    message: line,
    content: line,
    // A name in the cluster must not notify a whole Discord server.
    allowed_mentions: { parse: [] },
    ...(isSlack(url) && { text: escapeForSlack(line) }),
    // Gotify 2 rejects an `id` that is no number. Mattermost rejects a `priority` that is one.
    ...(isGotify(url) && { id: undefined, priority: isUrgent ? 8 : 5 }),
  };
  return {
    headers: { 'Content-Type': 'application/json', ...formatNtfyHeaders(url, isUrgent) },
    body: JSON.stringify(body),
  };
}

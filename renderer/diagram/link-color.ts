/** Sets `--link` to the color of a link (design/tokens.css). */
export const linkColor = (link: number): Record<string, string> => ({ '--link': `var(--link-${link % 8})` });

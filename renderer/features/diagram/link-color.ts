/** Sets `--link` to the color of a link (design/tokens.css). The connections to the QDevice have a negative number, and no color. */
export const linkColor = (link: number): Record<string, string> => ({
  '--link': link < 0 ? 'var(--text-muted)' : `var(--link-${link % 8})`,
});
